package ledger

import (
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
)

func pastPayment(id string, amount int64) Operation {
	return Operation{ID: []byte(id), Kind: KindCredit, Credit: []byte("a"), Amount: amount, Terms: &Terms{AlreadyBooked: true}}
}

func TestARedeliveryRepeatsAPastPayment(t *testing.T) {
	c := newCluster(t, Version14)
	before, _ := c.s.Account([]byte("a"))
	first := c.want(CodeApplied, pastPayment("pay", 50))
	redelivery := credit("pay", "a", 50)
	redelivery.Reference, redelivery.Code, redelivery.EventTime = []byte("evt_1"), 7, storyStart
	opening := credit("pay", "a", 50)
	opening.Terms = &Terms{OpeningBalance: true}
	for _, from := range []string{"memory", "history"} {
		for _, op := range []Operation{pastPayment("pay", 50), credit("pay", "a", 50), redelivery} {
			if r := c.do(op)[0]; r.Code != CodeApplied || !r.Replayed || r.Sequence != first.Sequence {
				t.Errorf("from %s, %+v is answered %+v", from, op, r)
			}
		}
		for _, other := range [][]Operation{
			{credit("pay", "a", 51)}, {credit("pay", "b", 50)}, {debit("pay", "a", 50)}, {opening}, {credit("pay", "a", 50), credit("", "b", 1)},
		} {
			if r := c.do(other...)[0]; r.Code != CodeConflict || r.Sequence != first.Sequence {
				t.Errorf("from %s, %+v is answered %+v", from, other, r)
			}
		}
		c.forget()
	}
	if after, _ := c.s.Account([]byte("a")); after.Posted != before.Posted {
		t.Errorf("the balance went from %d to %d", before.Posted, after.Posted)
	}
}

// During a move, the standby may refuse a payment that the other system then books.
func TestAPastPaymentTakesTheIDOfARefusedCredit(t *testing.T) {
	c := newCluster(t, Version14)
	c.want(CodeApplied, Operation{Kind: KindSetFrozen, Credit: []byte("a"), Frozen: true, FrozenCredits: true})
	c.want(CodeAccountFrozen, credit("pay", "a", 50))
	c.want(CodeApplied, pastPayment("pay", 50))
	c.want(CodeApplied, Operation{Kind: KindSetFrozen, Credit: []byte("a")})
	if r := c.do(asAttempt(credit("pay", "a", 50), 2))[0]; r.Code != CodeApplied || !r.Replayed {
		t.Errorf("the next attempt is answered %+v", r)
	}
	if r := c.do(pastPayment("grouped", 5), credit("", "b", 1))[0]; r.Code != CodeInvalid {
		t.Errorf("in a group: %+v", r)
	}
}
