package sim

import (
	"context"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/membership"
)

// A disk that syncs in 100 ms keeps the new member more than cluster.MaxLag entries behind.
func TestAMemberThatKeepsUpVotesAndLeadsUnderLoad(t *testing.T) {
	scene(t, three, func(w *world) {
		lost, fresh := w.followers()[1], w.hosts[3]
		fresh.wanted.Store(true)
		w.renew(fresh)
		w.moveAway(fresh, 150*time.Millisecond)
		fresh.syncTime.Store(int64(100 * time.Millisecond))
		lost.dismiss()
		lost.down(kill)
		defer w.stream(1000)()
		err := within(20*time.Second, func(ctx context.Context) error {
			_, err := membership.Replace(ctx, w.client.Operator(), lost.name, fresh.address(operatorPort), false, membership.Silent)
			return err
		})
		w.want(err == nil, "the replacement failed: %v", err)
		began := time.Now()
		w.transfer(fresh.name)
		w.want(time.Since(began) < 3*time.Second, "the hand-over took %v", time.Since(began))
	})
}
