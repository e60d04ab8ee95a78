package console

import (
	"context"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/limits"
)

// supportsDay is where the test clock of support.mjs starts. It is in the past.
var supportsDay = time.Date(2025, 3, 14, 12, 0, 0, 0, time.UTC)

// openSupportCases opens the accounts of support.mjs.
func (s *shop) openSupportCases(ctx context.Context) {
	for _, account := range []string{"back", "parts", "mixed", "late", "bonus", "gone", "anna"} {
		s.submit(ctx, client.NewCreateAccount(account, "usd", client.Limits{}), client.NewCredit(account, 10000))
	}
	run := func(account string) client.OpOption { return client.WithReference("run-of-" + account) }
	brief, inParts := client.HoldTerms{Timeout: time.Minute}, client.HoldTerms{Timeout: time.Hour, InParts: true}
	s.submit(ctx,
		client.NewDebit("back", 100, run("back")), client.NewDebit("back", 200, run("back")),
		client.NewHold("parts", 900, inParts, run("parts"), client.ID("stream")),
		client.NewCapture("stream", 110), client.NewCapture("stream", 120), client.NewVoidHold("stream"),
		client.NewHold("mixed", 900, brief, run("mixed"), client.ID("mixed-1")), client.NewCharge("mixed", 130, client.WithHold("mixed-1")),
		client.NewDebit("mixed", 140, run("mixed")),
		client.NewHold("late", 900, brief, run("late"), client.ID("late-1")), client.NewCharge("late", 150, client.WithHold("late-1")),
		client.NewHold("late", 900, brief, run("late"), client.ID("late-2")),
		client.NewDebit("bonus", 170, run("bonus")), client.NewCreateGrant("bonus", 333, client.GrantTerms{Free: true}),
		client.NewDebit("gone", 4000, run("gone")), client.NewDebit("gone", 6000, run("gone")),
		client.NewCreateAccount("c-17", "usd", client.Limits{}, client.WithLabels(map[string]string{"name": "Anna Schmidt"})),
		client.NewCreateLedger("moved", "USD", 2), client.NewCreateAccount("mover", "moved", client.Limits{}),
		client.NewCredit("mover", 123_456_700, client.AsOpeningBalance()), client.NewCredit("mover", 76_543_200),
		client.NewCreateGrant("mover", 12_345_600, client.GrantTerms{}), client.NewDebit("mover", 23_456_700, run("mover")),
	)
	s.submit(ctx, client.Group(client.NewDebit("bonus", 180, run("bonus")), client.NewCredit("bonus", 50))...)
	_, err := s.operator.AdvanceClock(ctx, 2*time.Minute)
	must(s.t, err)
	s.submit(ctx, client.NewCharge("late", 160, client.WithHold("late-2")))
}

// putOnStandby also ends the month, so that its figures would be final.
func (s *shop) putOnStandby(ctx context.Context, ledger string) {
	_, err := s.operator.AdvanceClock(ctx, 30*day)
	must(s.t, err)
	standby := limits.StandbyAccount(ledger)
	s.submit(ctx, client.NewCreateAccount(standby, ledger, client.Limits{}, client.WithReference(limits.StandbyReference)),
		client.NewSetFrozen(standby, client.FullyFrozen))
}

// makeSession makes a token as ballast console does: a writer's for a user, or else a reader's.
func (s *shop) makeSession(ctx context.Context, user string) map[string]string {
	terms := client.TokenTerms{Name: callername.NewSessionToken(user), Role: "writer", Expires: time.Now().Add(callername.SessionTime)}
	if user == "" {
		terms.Role = "reader"
	}
	secret, _, err := s.operator.Operator().CreateToken(ctx, terms)
	must(s.t, err)
	return map[string]string{"secret": string(secret), "name": terms.Name}
}

func (s *shop) tokenNames(ctx context.Context) (names []string) {
	tokens, err := s.operator.Operator().Tokens(ctx)
	must(s.t, err)
	for _, token := range tokens {
		names = append(names, token.GetName())
	}
	return names
}
