package clusterapply

import (
	"context"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
)

func TestARestoreInPlaceRefusesMembersThatOutliveTheirData(t *testing.T) {
	w := &world{t: t, dir: t.TempDir(), machines: map[string]*machine{}}
	hosts := []string{addressOf(1)}
	must(t, failure(clusterplan.Write(clusterplan.Options{Out: w.dir, Now: time.Now(), InPlace: true, Hosts: hosts})))
	w.write("bank.backup", "content")
	w.host(1).name, w.host(1).facts.Running = "node-1", true
	w.found()
	_, err := w.run(func(ctx context.Context, r *Run) error {
		wantText(t, r.PlanRestore(ctx, w.dir+"/bank.backup", nil), "node-1 still runs with its old data")
		return context.Canceled
	})
	wantText(t, err, "canceled")
}
