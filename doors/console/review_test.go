package console_test

import (
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// An action does what its review has shown, or nothing. The cases share a member.
func TestReviewsTellTheTruth(t *testing.T) {
	shared := open(t)
	shared.signInAs("eve")
	for name, test := range map[string]func(*site){
		"colleagues refund the rest": colleaguesRefundTheRest,
		"an old charge":              refundOfAnOldCharge,
		"an overrun":                 refundOfAnOverrun,
		"a group":                    refundOfAGroup,
		"an overdraft":               refundOfAnOverdraft,
		"a transfer":                 refundOfATransfer,
		"a stricter freeze":          freezeAfterAStricterOne,
		"a captured hold":            releaseOfACapturedHold,
		"a hold of an ended grant":   releaseToAnEndedGrant,
		"a top-up":                   unfreezingChargesACard,
		"refusals":                   refusalsComeBeforeTheButton,
	} {
		t.Run(name, func(t *testing.T) {
			s := *shared
			s.t = t
			test(&s)
		})
	}
}

func (s *site) review(account string, entry uint64, amount string, texts ...string) string {
	s.t.Helper()
	return s.read(fmt.Sprintf("refund?account=%s&entry=%d&reason=outage&review=yes&amount=%s", account, entry, amount), texts...)
}

func colleaguesRefundTheRest(s *site) {
	s.customer("ann")
	charge := s.do(client.NewDebit("ann", 4000))
	s.do(client.NewReversePart(charge, 500))
	first, second := s.review("ann", charge, "10"), s.review("ann", charge, "10")
	s.send("refund", fieldsOf(first), 200, "Available 75.00")
	s.send("refund", fieldsOf(first), 200, "This was done already")
	stopped := s.send("refund", fieldsOf(second), 409, "Nothing was done", "Refunded before 15.00", "75.00 → 85.00")
	s.read("?q=ann", "Available 75.00")
	s.send("refund", fieldsOf(stopped), 200, "Available 85.00")
	s.send("refund", fieldsOf(second), 200, "This was done already", "Available 85.00")
}

func refundOfAnOldCharge(s *site) {
	s.customer("busy")
	charge := s.do(client.NewDebit("busy", 4000))
	later := make([]*ballastv1.Operation, 1000)
	for i := range later {
		later[i] = client.NewDebit("busy", 1)
	}
	_, err := s.client.Submit(s.t.Context(), later...)
	must(s.t, err)
	s.do(client.NewReversePart(charge, 1000))
	s.review("busy", charge, "40", "Refunded before 10.00", "At most 30.00")
	s.send("refund", fieldsOf(s.review("busy", charge, "30")), 200, "Available 90.00")
}

func refundOfAnOverrun(s *site) {
	s.customer("llm")
	s.do(client.NewHold("llm", 1000, anHour, client.ID("call"), client.WithCode(7), client.WithReference("job-9")))
	capture := s.do(client.NewCapture("call", 1380, client.WithOverrun()))
	s.read("?q=llm&code=7", "Used 13.80", "-10.00", "-3.80")
	s.read("?q=llm&text=job-9", "-10.00", "-3.80")
	both := fmt.Sprintf("13.80 USD, entry #%d, with 3.80 USD above its hold in entry #%d", capture, capture+1)
	s.review("llm", capture+1, "13.81", both, "At most 13.80")
	review := s.review("llm", capture, "5", both, "86.20 → 91.20")
	s.send("refund", fieldsOf(review), 200, "A refund of 5.00 USD was made to llm", "Available 91.20", "1.20 of it refunded")
	s.send("refund", fieldsOf(review), 200, "This was done already", "Available 91.20")
	s.send("refund", fieldsOf(s.review("llm", capture+1, "8.80", "Refunded before 5.00")), 200, "Available 100.00")
	s.review("llm", s.do(client.NewDebit("llm", 100, client.WithOverrun())), "1", "!above its hold")
}

// The group has charges of two ledgers, an overrun, and a credit, which is no charge.
func refundOfAGroup(s *site) {
	s.customer("studio")
	s.do(client.NewCreateLedger("images", "IMG", 0), client.NewCreateAccount("quota", "images", client.Limits{}),
		client.NewCredit("quota", 50), client.NewHold("studio", 100, anHour, client.ID("render"), client.WithCode(4)))
	results, err := s.client.Submit(s.t.Context(), client.Group(client.NewDebit("quota", 7), client.NewCredit("quota", 1),
		client.NewDebit("studio", 200, client.WithCode(3)),
		client.NewCapture("render", 130, client.WithOverrun()))...)
	must(s.t, err)
	s.do(client.NewDebit("studio", 1000))
	form := fmt.Sprintf("refund?account=studio&entry=%d", results[2].GetSequence())
	s.read(form, "The same group gave 1 IMG to quota", "does not take that back")
	outdated := s.read(form, "Refund a group", "7 IMG from quota", "2.00 USD from studio for code 3", "1.00 USD from studio for code 4",
		"0.30 USD from studio for code 4", "Total to refund 7 IMG to quota, 3.30 USD to studio", "Refund 4 charges", "!10.00")
	alone := s.read(s.link(outdated, fmt.Sprint("Refund only entry #", results[2].GetSequence())), "Refund a charge", "!quota")
	s.send("refund", fieldsOf(alone, "amount", "0.50", "reason", "slow"), 200, "A refund of 0.50 USD was made to studio. It is entry")
	review := s.send("refund", fieldsOf(outdated, "reason", "outage"), 409, "Nothing was done", "of which 0.50 USD was refunded before",
		"2.80 USD to studio")

	s.do(client.NewSetFrozen("quota", client.FullyFrozen))
	refused := s.send("refund", fieldsOf(review, "reason", "outage"), 409, "The account quota is frozen")
	s.read("?q=studio", "Available 87.20")
	s.do(client.NewSetFrozen("quota", client.Thawed))
	again := fieldsOf(s.read(s.link(refused, "Start again")), "reason", "outage")
	s.send("refund", again, 200, "A refund of 2.80 USD was made to studio. A refund of 7 IMG was made to quota.", "Available 90.00",
		"Each charge has its own refund", "!It is entry")
	s.send("refund", again, 200, "This was done already", "Available 90.00")
	s.read("?q=quota", "Available 51", "outage")
	s.read(form, "All of this charge has been refunded")
}

// A grant that has ended has paid the overdraft, so the balance does not rise.
func refundOfAnOverdraft(s *site) {
	charge := s.do(client.NewCreateAccount("owes", "usd", client.Limits{Floor: new(int64(-1000))}), client.NewDebit("owes", 500))
	s.do(client.NewCreateGrant("owes", 600, client.GrantTerms{}, client.ID("trial")), client.NewRevokeGrant("trial"))
	const ended = "5.00 USD of it is revoked at once"
	s.send("refund", fieldsOf(s.review("owes", charge, "5", "0.00 → 0.00", ended)), 200, "Balance 0.00")
}

func refundOfATransfer(s *site) {
	s.customer("buyer")
	s.customer("seller")
	transfer := s.do(client.NewTransfer("buyer", "seller", 3000))
	s.see(404, "GET", fmt.Sprintf("/console/refund?account=seller&entry=%d", transfer))
	review := s.review("buyer", transfer, "30", "Balance of buyer 70.00 → 100.00", "taken from seller")
	spent := s.do(client.NewDebit("seller", 12000))
	refused := s.send("refund", fieldsOf(review), 409, "does not have that much")
	s.do(client.NewReverseAll(spent))
	s.send("refund", fieldsOf(s.read(s.link(refused, "Start again")), "amount", "30", "reason", "outage"), 200, "Available 100.00")
	s.send("refund", fieldsOf(review), 409, "Nothing was done")
}

func freezeAfterAStricterOne(s *site) {
	s.customer("fraud")
	form := s.read("freeze?account=fraud")
	s.do(client.NewSetFrozen("fraud", client.FullyFrozen))
	s.send("freeze", fieldsOf(form, "reason", "suspect"), 409, "frozen already")
	s.read("?q=fraud", "Frozen, credits too")
	s.read("goodwill?account=fraud", "The account fraud is frozen", "!Review")
	s.read("unfreeze?account=fraud", "Money can come in again")
}

func releaseOfACapturedHold(s *site) {
	s.customer("rider")
	s.do(client.NewHold("rider", 1000, anHour, client.ID("ride")))
	form := s.read("release?account=rider&hold=ride", "the customer can still be charged")
	s.do(client.NewCapture("ride", 700))
	s.read("release?account=rider&hold=ride", "You can refund the charge instead", "!What will happen")
	s.send("release", fieldsOf(form, "reason", "stuck"), 409, "You can refund the charge instead")
}

func releaseToAnEndedGrant(s *site) {
	s.customer("guest")
	s.do(client.NewCreateGrant("guest", 400, client.GrantTerms{}, client.ID("welcome")),
		client.NewHold("guest", 1000, anHour, client.ID("stay")), client.NewRevokeGrant("welcome"))
	form := s.read("release?account=guest&hold=stay", "Available to guest 94.00 → 100.00", "4.00 USD of it is revoked at once")
	s.send("release", fieldsOf(form, "reason", "stuck"), 200, "Available 100.00")
}

func unfreezingChargesACard(s *site) {
	s.customer("low")
	s.do(client.NewDebit("low", 9900), client.NewSetFrozen("low", client.DebitsFrozen))
	s.read("unfreeze?account=low", "What will happen", "!card")
	s.do(client.NewSetTopUpPolicy("low", client.TopUpPolicy{Threshold: 500, Amount: 2000, Payment: "pm_1"}))
	form := s.read("unfreeze?account=low", "An automatic top-up of 20.00 USD starts for low")
	s.read("?q=low", "Frozen", "!Top-up opened")
	s.send("unfreeze", fieldsOf(form, "reason", "cleared"), 200, "low was unfrozen", "Top-up opened")
}

// A review that is refused leaves no trace, and its form can still be used.
func refusalsComeBeforeTheButton(s *site) {
	s.do(client.NewCreateAccount("capped", "usd", client.Limits{Ceiling: new(int64(1000))}), client.NewCreateChildAccount("part", "capped"),
		client.NewCreateAccount("gone", "usd", client.Limits{}), client.NewCloseAccount("gone"))
	s.read("goodwill?account=part", "no money of its own", "!Review")
	s.read("freeze?account=gone", "The account gone is closed", "!What will happen")
	refused := s.read("goodwill?account=capped&amount=10.01&reason=sorry&review=yes", "above the account's ceiling", "!What will happen")
	review := s.read("goodwill?"+fieldsOf(refused, "amount", "10", "reason", "sorry", "review", "yes").Encode(), "0.00 → 10.00")
	s.send("goodwill", fieldsOf(review), 200, "Done.", "Available 10.00", "!refusal")
}
