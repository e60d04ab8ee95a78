package clusterapply

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/feature"
)

func TestARestore(t *testing.T) {
	archive := clusterplan.Worker{
		Target: "s3://ballast/bank", Hosts: []string{addressOf(3)}, Flags: "--identity key",
		Env: map[string]string{"AWS_CA_BUNDLE": "ca.pem"}, Files: map[string][]byte{"key": {1}, "ca.pem": {1}},
	}
	workers := clusterplan.Workers{
		clusterplan.TrialRestore: archive, "topup": {Target: "https://a.example", Hosts: []string{addressOf(2)}},
		"webhook": {Target: "https://a.example", Hosts: []string{addressOf(1)}},
	}
	wiped := func(w *world) {
		w.write("bank.backup", "content")
		for _, m := range w.machines {
			m.facts.Running, m.facts.HasData = false, false
		}
	}
	fromArchive, fromBackup := new(""), new("PLAN/bank.backup")
	const starts = "1 start; 2 start; 3 start; "
	tell(t,
		story{
			name: "reads the plan's archive", workers: workers, given: wiped, restore: fromArchive,
			events: starts + "3 restore --identity=key s3://ballast/bank",
			says:   "map[AWS_CA_BUNDLE:ca.pem _BALLASTD_DROPPED_SOURCE:--plan PLAN]",
			then: func(t *testing.T, w *world) { // what finish-restore takes from the plan
				plan, err := clusterplan.Read(w.dir)
				must(t, err)
				r, err := plan.Recovery(w.dir)
				must(t, err)
				got := strings.ReplaceAll(fmt.Sprint(r.Env, r.IdentityFiles, r.Processor), w.dir, "PLAN")
				wantText(t, got, "map[AWS_CA_BUNDLE:PLAN/n-3/workers/trial-restore/ca.pem] [PLAN/n-3/workers/trial-restore/key] "+
					"map[processor:https://a.example secret-file:PLAN/n-2/workers/topup/secret]")
			},
		},
		story{
			name: "of a backup is compared with the archive", workers: workers, given: wiped, restore: fromBackup,
			events: starts + "3 restore - content", says: "_SOURCE:PLAN/bank.backup --plan PLAN]",
		},
		story{
			name: "of a backup warns if there is no archive", given: wiped, restore: fromBackup,
			events: "1 start; 2 start; 3 start; 1 restore - content", says: "the backup cannot show later entries",
			then: func(t *testing.T, w *world) {
				wantText(t, &w.said, "_SOURCE:"+w.dir+"/bank.backup --plan")
				wantNothingToDo(t, w)
			},
		},
		story{
			name: "withdraws the workers of former hosts", workers: workers, given: and(wiped, dead(1), planning(4, 2, 3)), restore: fromArchive,
			events: "2 gets ballastd.toml; 3 gets ballastd.toml; 4 start, start ballast-workers; 2 start, restart ballast-workers; " +
				"3 start, restart ballast-workers; 3 restore --identity=key s3://ballast/bank",
			then: func(t *testing.T, w *world) { // an old member must reach the restored cluster, to learn that it must stop
				w.mustApply()
				wantText(t, []string{w.host(2).config["withdrawn_certificates"]}, "[worker/n-1]")
			},
		},
		story{
			name: "hands over the sinks of an earlier moment", workers: workers, given: and(wiped, ownedBy("webhook")), restore: fromArchive,
			events: starts + "3 restore --identity=key s3://ballast/bank; sinks to role:worker",
		},
		story{
			name: "but only after the raise", workers: workers, restore: fromArchive, events: starts + "3 restore --identity=key s3://ballast/bank",
			given: and(wiped, ownedBy("webhook"), func(w *world) { w.clusterVersion = feature.WorkerRole - 1 }),
			then: func(t *testing.T, w *world) {
				w.consent.RaiseVersion = true
				w.mustApply()
				wantText(t, w.events, "[raise sinks to role:worker]")
			},
		},
		story{
			name: "stops former hosts", given: and(wiped, planning(4, 2, 3)), restore: fromBackup,
			events: "1 stop; 4 start; 2 start; 3 start; 4 restore - content",
		},
		story{
			name: "waits until all members have the data", given: and(wiped, func(w *world) { w.host(3).lags = true }), restore: fromBackup,
			events: "1 start; 2 start; 3 start; 1 restore - content", fails: "stopped at step 5 of 5",
		},
		story{name: "needs a source", given: wiped, restore: fromArchive, fails: "the plan has no archive"},
		story{name: "needs a source that exists", given: wiped, restore: new("missing"), fails: "is not a backup file"},
		story{name: "needs blank hosts", workers: workers, restore: fromArchive, fails: "n-1 has data"},
		story{name: "needs all hosts", given: and(wiped, failing(3, addressOf(1)+":7411")), restore: fromBackup, fails: "7411 has failed"},
		story{name: "needs stopped old members", workers: workers, given: planning(4, 5, 6), restore: fromArchive, fails: "n-1 still runs"},
		story{
			name: "does not continue another one", workers: workers, restore: fromArchive, fails: "interrupted restore of x",
			given: func(w *world) { w.host(2).facts.Restored = "x" },
		},
	)
}
