package console

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// openLongRun charges runner 30.00 in 3,000 steps, for outage.mjs.
func (s *shop) openLongRun(ctx context.Context) {
	s.submit(ctx, client.NewCreateAccount("runner", "usd", client.Limits{}), client.NewCredit("runner", 10000))
	for range 3 {
		steps := make([]*ballastv1.Operation, 1000)
		for i := range steps {
			steps[i] = client.NewDebit("runner", 1, client.WithReference("run-of-runner"))
		}
		s.submit(ctx, steps...)
	}
}

// killInRefund waits for an account's first refund. It then kills the leader, and the other members
// but one. It returns their names.
func (s *shop) killInRefund(ctx context.Context, spared *testcluster.Member, account string) (killed []string) {
	leader := s.leader(ctx)
	must(s.t, testcluster.Until(ctx, "the refund has begun", func(ctx context.Context) error {
		page, err := s.operator.StatementPage(ctx, account, client.Stretch{}, client.WithPageSize(1))
		if err == nil && page.GetEntries()[0].GetReversedSequence() == 0 {
			return errors.New("the newest entry is no refund")
		}
		return err
	}))
	must(s.t, leader.Kill())
	must(s.t, leader.SetFaults(faults.Faults{}))
	for _, m := range s.cluster.Members {
		if m != spared && m != leader {
			must(s.t, m.Kill())
			killed = append(killed, m.Name)
		}
	}
	return append(killed, leader.Name)
}

func (s *shop) countRefunds(ctx context.Context, account string) (n int) {
	refunds := client.Stretch{Kinds: &client.Kinds{ballastv1.EntryKind_ENTRY_KIND_REVERSAL}}
	for _, err := range s.operator.History(ctx, account, refunds, client.WithPageSize(1000)) {
		must(s.t, err)
		n++
	}
	return n
}
