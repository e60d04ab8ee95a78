package console_test

import (
	"errors"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var (
	cardPolicy = client.TopUpPolicy{Threshold: 20000, Amount: 2000, Payment: "card-<1>", MaxCount: 99, CountWindow: time.Hour}
	declined   = client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED}
	paidTopUp  = client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}
)

func (s *site) openTopUp(account string) string {
	s.t.Helper()
	policy, err := s.client.GetTopUpPolicy(s.t.Context(), account)
	must(s.t, err)
	return policy.GetOpenTopUp()
}

func TestThePageSaysWhyNoTopUpComes(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.read("?q=ann", "!Next try")
	s.do(client.NewSetTopUpPolicy("ann", cardPolicy))
	s.read("?q=ann", "Charges the card 20.00 when less than 200.00 is available.", "Card: card-<1>",
		"It waits for a worker", "!Next try", "!eclined")

	s.do(client.NewSettleTopUp(s.openTopUp("ann"), declined, client.WithReference("pi_7")))
	for range 30 {
		s.do(client.NewDebit("ann", 1))
	}
	page := s.read("?q=ann", "Card declined", "Declined once 20.00 Last on", "reference pi_7", "in 59 minutes.", "!Top-up declined",
		"run ballast topup policy ann --resume")
	s.read(s.link(page, "Refused"), "Top-up declined", "waits at least until", "!UTC pi_7")
	s.read(s.link(page, "Top-ups"), "Top-up declined", "Top-up opened", "!-0.01")

	// A restore's renewal of the policy keeps the count, so the test need not wait.
	for range 7 {
		set := client.NewSetTopUpPolicy("ann", cardPolicy)
		set.Restored = true
		_, err := s.client.Submit(t.Context(), client.Group(client.NewRemoveTopUpPolicy("ann"), set)...)
		must(t, err)
		s.do(client.NewSettleTopUp(s.openTopUp("ann"), declined))
	}
	s.read("?q=ann", "Declined 8 times in a row", "Next try: when the customer spends again, but not before", "and until the customer spends")
	s.do(client.NewDebit("ann", 1))
	s.read("?q=ann", "in 5 days", "!when the customer spends")

	s.do(client.NewSetFrozen("ann", client.DebitsFrozen), client.NewResumeTopUpPolicy("ann"))
	s.read("?q=ann", "Next try: when the account is unfrozen.", "!Card declined")
	s.do(client.NewRemoveTopUpPolicy("ann"))
	s.read("?q=ann", "switched off", "Next try: when the top-ups are switched on.")
}

func TestThePageShowsAFinalDecline(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewSetTopUpPolicy("ann", cardPolicy))
	s.do(client.NewSettleTopUp(s.openTopUp("ann"), client.Settlement{Outcome: declined.Outcome, Final: true, Reason: "<b>stolen"}))
	s.read("?q=ann", "Reason for the last decline: <b>stolen", "The decline is final", "Next try: when the customer gives another card.",
		`reason "<b>stolen", this card is not tried again`, "!waits at least")
}

func TestThePageExplainsTheWaitAfterFiveCards(t *testing.T) {
	s := open(t)
	s.customer("ann")
	policy := cardPolicy
	for _, policy.Payment = range []string{"a", "b", "c", "d", "e"} {
		s.do(client.NewSetTopUpPolicy("ann", policy))
		s.do(client.NewSettleTopUp(s.openTopUp("ann"), declined))
	}
	s.do(client.NewSetTopUpPolicy("ann", cardPolicy))
	s.read("?q=ann", "five top-ups were declined within 24 hours", "To end the wait, run ballast topup policy ann --resume")
}

func TestThePageShowsEveryPause(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewCredit("ann", 100, client.ID("pay")))
	s.do(client.NewChargeback(client.Dispute{Payment: "pay"}))
	s.read("?q=ann", "Top-ups paused", "paused since", "because a payment was charged back", "have not been set up", ", top-ups paused")
	s.do(client.NewResumeTopUpPolicy("ann"))
	s.read("?q=ann", "Top-ups resumed", "!Top-ups paused", "!policy removed")
}

func TestThePageSaysWhatAStopMeansForTheCard(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewCredit("ann", 100, client.ID("pay")), client.NewSetTopUpPolicy("ann", cardPolicy))
	id := s.openTopUp("ann")
	s.do(client.NewLeaseTopUp(id, time.Second))
	s.do(client.NewRemoveTopUpPolicy("ann"), client.NewChargeback(client.Dispute{Payment: "pay"}))
	testcheck.Within(time.Minute).Eventually(t, "the first lease has ended", func() bool {
		leased, err := s.client.LeaseTopUps(t.Context(), "worker", 1, time.Hour)
		return err == nil && len(leased) == 1
	})
	s.read("?q=ann", "Workers only look up whether the card was charged", "switched off", "paused since")
	s.do(client.NewSettleTopUp(id, client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}))
	s.read("?q=ann", "because a payment was charged back", "switched off", "switched on and resumed")
}

func TestThePageOffersToEndOnlyAWaitThatHoldsTheCardBack(t *testing.T) {
	s := open(t)
	capped := cardPolicy
	capped.MaxCount, capped.CountWindow = 1, 72*time.Hour
	for account, policy := range map[string]client.TopUpPolicy{"ann": capped, "bob": cardPolicy} {
		s.customer(account)
		s.do(client.NewSetTopUpPolicy(account, policy))
		s.do(client.NewSettleTopUp(s.openTopUp(account), declined))
	}
	s.read("?q=ann", "tried once in the last 3 days, and the limit is 1.", "!in 59 minutes", "!end the wait", "!ends the wait")
	policy, err := s.client.GetTopUpPolicy(t.Context(), "ann")
	if later := time.Duration(policy.GetLooksAt() - policy.GetRestsUntil()); err != nil || later < 70*time.Hour {
		t.Errorf("the next try is %v after the back-off: %v", later, err)
	}
	s.do(client.NewCredit("bob", cardPolicy.Threshold))
	s.read("?q=bob", "Declined once", "!end the wait", "!ends the wait")
}

func TestARaceOfWorkersIsNoRefusalOfTheCustomer(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewSetTopUpPolicy("ann", cardPolicy))
	id := s.openTopUp("ann")
	lease := func() *ballastv1.Operation {
		terms := &ballastv1.LeaseTopUp{TopUp: id, Timeout: int64(time.Hour)}
		return &ballastv1.Operation{Kind: &ballastv1.Operation_LeaseTopUp{LeaseTopUp: terms}}
	}
	refused := func(op *ballastv1.Operation, want error) {
		results, err := s.client.Submit(t.Context(), op)
		must(t, err)
		if err := client.AsRefusal(op, results[0]); !errors.Is(err, want) {
			t.Fatalf("got %v, want %v", err, want)
		}
	}
	paid := client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}
	s.do(lease())
	refused(lease(), client.ErrTopUpLeased)
	s.read("?q=ann", "A worker is charging the card", "!refusal")

	// The customer's own obstacle is still shown.
	s.do(client.NewSetFrozen("ann", client.FullyFrozen))
	refused(client.NewSettleTopUp(id, paid), client.ErrAccountFrozen)
	s.do(client.NewSetFrozen("ann", client.Thawed), client.NewSettleTopUp(id, paid))
	refused(lease(), client.ErrTopUpEnded)
	s.read("?q=ann", "Activity 1 refusal ")

	// A payment for a top-up that was declined is a charged card without a credit.
	id = s.openTopUp("ann")
	s.do(client.NewSettleTopUp(id, declined))
	refused(client.NewSettleTopUp(id, paid, client.WithReference("pi_lost")), client.ErrTopUpEnded)
	s.read("?q=ann", "Activity 2 refusals ", "pi_lost")
}

func TestACapOfZeroIsNoSuspension(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.customer("bob")
	zero := []client.CalendarCap{{Period: client.Day}}
	s.do(client.NewCreateChildAccount("key", "ann"), client.NewSetCaps("bob", client.Caps{Only: []string{"7"}, Calendar: zero}))
	s.read("?ledger=usd", "!Cap of 0")
	s.read("?q=bob", "New charges with these codes are refused", "!usd Cap of 0", "!resets in")

	s.do(client.NewSetCaps("ann", client.Caps{Calendar: zero}), client.NewSetVelocity("bob", []client.Cap{{Window: time.Hour}}))
	s.read("?ledger=usd", "ann Cap of 0", "bob Cap of 0")
	s.read("?q=ann", "Ledger usd Cap of 0", "!uspended", "refused until this cap is changed", "!resets in", "!Used up")
	s.read("?q=bob", "Ledger usd Cap of 0", "!frees up")
	s.read("?q=key", "ann has a cap of 0", "!resets in")
}

func TestThePageShowsAPriceAndAHeldBackTopUp(t *testing.T) {
	s := open(t)
	s.customer("ann")
	policy := client.TopUpPolicy{Threshold: 900_00, Amount: 20_00, CountWindow: time.Hour, MaxCount: 1}
	s.do(client.NewSetTopUpPolicy("ann", policy, client.WithPrice(15_00, "EUR")))
	s.read("?q=ann", "Charges the card 15.00 EUR for 20.00 of credit", "15.00 EUR It waits for a worker")
	s.do(client.NewSettleTopUp(s.openTopUp("ann"), client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}))
	s.read("?q=ann", "Top-up held back", "waits for the limit on the number of top-ups until")
}

func TestThePageNamesEveryObstacle(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewCredit("ann", 100, client.ID("pay")), client.NewSetTopUpPolicy("ann", cardPolicy))
	s.do(client.NewSettleTopUp(s.openTopUp("ann"), client.Settlement{Outcome: declined.Outcome, Final: true}))
	s.do(client.NewChargeback(client.Dispute{Payment: "pay"}), client.NewCharge("ann", 9000_00))
	s.read("?q=ann", "ann --resume", "ann --retry-card", "ann --collect-debt",
		"when the policy is resumed, and when the customer gives another card, and when three top-ups would pay the debt")
	s.do(client.NewResumeTopUpPolicy("ann", client.WithCollectDebt()))
	s.read("?q=ann", "Next try: when the customer gives another card.", "ann --retry-card", "!ann --resume", "!ann --collect-debt")
}
