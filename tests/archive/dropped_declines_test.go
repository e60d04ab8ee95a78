package archive_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Apply renews the ids of a policy, which must not give a declined card its first tries again.
func TestDroppedDeclinesStillCount(t *testing.T) {
	b, target := alone(t), t.TempDir()
	policy := client.TopUpPolicy{Threshold: 10_00, Amount: 50_00, BackOff: time.Second, KeyLifetime: time.Hour}
	settle := func(i int, outcome ballastv1.TopUpOutcome) uint64 {
		var open string
		b.until("a top-up is open", func(ctx context.Context) error {
			p, err := b.client.GetTopUpPolicy(ctx, account(i))
			if open = p.GetOpenTopUp(); open == "" {
				return errors.Join(err, errors.New("the card rests"))
			}
			return nil
		})
		return b.submit(client.NewSettleTopUp(open, client.Settlement{Outcome: outcome}))[0].GetSequence()
	}
	const declined = ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED
	b.submit(client.NewSetTopUpPolicy(account(0), policy), client.NewSetTopUpPolicy(account(1), policy))
	settle(0, declined)
	shared := settle(1, declined)
	settle(0, declined)
	settle(1, declined)
	settle(0, declined)
	b.submit(client.NewSetFrozen(account(0), client.DebitsFrozen)) // so that the old history ends without an open top-up
	settle(1, ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	for run := range 2 {
		b.dropped(0, "apply", target, "--all")
		for i, want := range []uint32{3, 0} {
			p, err := b.client.GetTopUpPolicy(b.ctx, account(i))
			if err != nil || p.GetDeclines() != want {
				t.Errorf("after run %d, the policy is %v, want %d declines: %v", run+1, p, want, err)
			}
		}
	}
	b.wantBalances(map[string]int64{account(1): 50_00}, &processor{})
}
