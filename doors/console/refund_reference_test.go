package console_test

import (
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/callername"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestOneFormRefundsARun(t *testing.T) {
	s := open(t)
	s.customer("ann")
	run := client.WithReference("run <97>")
	s.do(client.NewDebit("ann", 100, run), client.NewDebit("ann", 200, run), client.NewHold("ann", 50, anHour, run))
	const search, path = "?q=run+%3C97%3E", "refund-reference?account=ann&reference=run+%3C97%3E"
	s.read(search, "Total of", "!Refund all")
	s.signInAs("eve")
	s.read(search, "Refund all")

	form := s.read(path, "3.00 USD of 2 charges", "1 open hold for 0.50 USD", "Refund 3.00 USD")
	s.send("refund-reference", fieldsOf(form, "reason", " "), 422, "Write down the reason")
	s.do(client.NewDebit("ann", 400, run))
	form = s.send("refund-reference", fieldsOf(form, "reason", "It failed"), 409, "Check the new sum", "Refund 7.00 USD")
	s.read("?q=ann", "Available 92.50")
	s.send("refund-reference", fieldsOf(form, "reason", "It failed"), 200,
		"Done. A refund of 7.00 USD was made to ann", "Refunded 7.00 Net 0.00", "Available 99.50", "It failed")
	s.read(search, "!Refund all")
	s.read(path, "All charges with this reference have been refunded")

	s.do(client.NewDebit("ann", 800, run))
	s.send("refund-reference", fieldsOf(form, "reason", "It failed"), 200, "This was done already", "Available 91.50")
	s.send("refund-reference", fieldsOf(form, "reason", "Another tab"), 200, "This was done already", "A refund of 7.00 USD")
	s.read("?q=ann", "Available 91.50")
	s.read("refund-reference?account=ann&reference=run-98", "no charge with this reference")
}

// A run that is tried again often costs the same, so the sum does not tell its charges apart.
func TestAnOldFormLeavesANewerRunOfTheSameSum(t *testing.T) {
	s := open(t)
	s.customer("ann")
	charge := func() {
		s.do(client.NewDebit("ann", 100, client.WithReference("run")), client.NewDebit("ann", 200, client.WithReference("run")))
	}
	charge()
	s.signInAs("eve")
	const path = "refund-reference?account=ann&reference=run"
	first, second := s.read(path), s.read(path)
	s.send("refund-reference", fieldsOf(first, "reason", "It failed"), 200, "Done. A refund of 3.00 USD", "Available 100.00")
	charge()
	second = s.send("refund-reference", fieldsOf(second, "reason", "It failed"), 409, "Nothing was done", "Refunded before 3.00 USD")
	s.read("?q=ann", "Available 97.00")
	s.send("refund-reference", fieldsOf(second, "reason", "It failed again"), 200, "Done. A refund of 3.00 USD", "Available 100.00")
}

func TestAColleagueFinishesTheRefundOfARun(t *testing.T) {
	s := open(t)
	s.customer("ann")
	run := client.WithReference("run")
	newest := s.do(client.NewDebit("ann", 100, run), client.NewDebit("ann", 200, run))
	s.signInAs("bob")
	id := fieldsOf(s.read("refund-reference?account=ann&reference=run")).Get("id")
	first := client.NewReverseAll(newest, client.ID(id), client.WithReference("eve: It failed"), client.WithMadeBy(s.idOf(newest)))
	first.GetReverse().InParts = true
	_, err := s.member.Connect(t, s.member.Token(t, callername.NewSessionToken("eve"), "writer")).Submit(t.Context(), first)
	must(t, err)

	form := s.read("refund-reference?account=ann&reference=run&id="+id, "This refund has begun", "Refund 1.00 USD")
	s.send("refund-reference", fieldsOf(form), 200, "Done. A refund of 3.00 USD was made to ann", "by eve", "Available 100.00")
}

func (s *site) idOf(sequence uint64) string {
	e, err := s.client.Entry(s.t.Context(), sequence)
	must(s.t, err)
	return e.GetOperationId()
}

// Another job's debt lies between those of any two steps.
func TestTheFormOfAScatteredRunSaysThatItEstimates(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewDebit("ann", 10000))
	s.signInAs("eve")
	const path = "refund-reference?account=ann&reference=run-97"
	charge := func(steps int) {
		var ops []*ballastv1.Operation
		for range steps {
			ops = append(ops, client.NewCharge("ann", 1, client.WithReference("run-97")), client.NewCharge("ann", 1))
		}
		_, err := s.client.Submit(t.Context(), ops...)
		must(t, err)
	}
	charge(500)
	charge(500)
	s.read(path, "Refund 10.00 USD", "!estimates")
	charge(1)
	s.read(path, "Refund 10.01 USD", "are estimates for so long a run")
}
