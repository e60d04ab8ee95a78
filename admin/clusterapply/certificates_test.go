package clusterapply

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/feature"
)

func later(months int) func(*world) {
	return func(*world) { time.Sleep(time.Duration(months) * 31 * 24 * time.Hour) }
}

func withoutAuthority(w *world) { must(w.t, os.RemoveAll(filepath.Join(w.dir, "authority"))) }

func ownedBy(owner string) func(*world) { return func(w *world) { w.owner = owner } }

// makeOld turns a plan without workers into one of 0.14.0.
func (w *world) makeOld() {
	w.write("plan.json", strings.Replace(w.read("plan.json"), "host_certificates", "unknown", 1))
	w.clusterVersion = feature.WorkerRole - 1
}

// workerName returns the identity in an installed certificate.
func (m *machine) workerName(folder string) string {
	id, _ := identityIn(m.installed(), folder+"/worker.crt")
	return id.Path()
}

func TestEveryRunRenews(t *testing.T) {
	workers := topUps("https://a.example")
	tell(t,
		story{
			name: "without a restart", workers: workers, given: later(1), says: "renew the certificates",
			events: "1 reload; 2 reload, renew ballast-workers; 3 reload, renew ballast-workers",
		},
		story{name: "unless the authority is away", given: and(later(1), withoutAuthority), says: "no certificate was renewed"},
		story{
			name: "but a dry run does not", events: "1 reload; 2 reload; 3 reload",
			given: and(later(1), func(w *world) {
				before := w.read("operator/operator.crt")
				steps, _ := w.run(func(ctx context.Context, r *Run) error {
					return errors.Join(r.PlanChanges(ctx, w.consent), errors.New("a dry run"))
				})
				if len(steps) != 1 || w.read("operator/operator.crt") != before {
					w.t.Errorf("a dry run has changed the plan, or has the steps %q", steps)
				}
			}),
		},
	)
}

func TestAPlanOfTheLastReleaseMovesOver(t *testing.T) {
	const (
		restarts  = "2 reload, restart ballast-workers; 3 reload, restart ballast-workers; "
		withdraws = "1 reload; 2 reload; 3 reload"
		moves     = "sinks to role:worker; " + restarts + withdraws
	)
	workers := topUps("https://a.example")
	workers["webhook"] = clusterplan.Worker{Target: "https://a.example", Hosts: []string{addressOf(3)}}
	raised := and(ownedBy("webhook"), func(w *world) { w.clusterVersion = feature.WorkerRole })
	moved := func(t *testing.T, w *world) {
		wantText(t, []string{w.host(1).config["withdrawn_certificates"], w.host(3).workerName("workers"), w.owner},
			"[reader/webhook,writer/topup worker/n-3 role:worker]")
		if _, err := os.Stat(filepath.Join(w.dir, "n-3/workers/topup/worker.key")); err == nil {
			t.Error("the plan keeps a section's key")
		}
		wantNothingToDo(t, w)
	}
	// resumed wants the old certificates to be valid still, and then repeats the run.
	resumed := func(t *testing.T, w *world) {
		wantText(t, []string{w.host(2).config["withdrawn_certificates"]}, "[]")
		working(3)(w)
		w.host(3).facts.Running, w.refusesSinks = true, nil
		w.mustApply()
		moved(t, w)
	}
	tell(t,
		story{
			name: "to one unit after all members, and keeps its certificates", old: true, workers: workers,
			given: func(w *world) {
				for i := range 3 {
					m := w.host(i + 1)
					m.facts.NewPackage, m.facts.OldPrograms, m.hasOldUnits = "1.0.0", []string{"ballastd"}, i > 0
				}
			},
			events: "2 package; 2 start; 3 package; 3 start; 1 package; n-2 leads; 1 start; " +
				"2 reload, start ballast-workers, stop ballast-topup; 3 reload, start ballast-workers, stop ballast-topup",
			then: func(t *testing.T, w *world) {
				wantText(t, w.host(3).workerName("workers/topup"), "writer/topup")
				wantNothingToDo(t, w)
			},
		},
		story{name: "after the raise", old: true, workers: workers, given: raised, events: moves, then: moved},
		story{
			name: "with the raise", old: true, workers: workers, events: "raise; " + moves, then: moved,
			given: and(ownedBy("webhook"), func(w *world) { w.consent.RaiseVersion = true }),
		},
		story{name: "but not while a host is down", old: true, workers: workers, given: and(raised, dead(3)), fails: "no route", then: resumed},
		story{
			name: "nor unless the sinks are handed over", old: true, workers: workers, fails: "could not be given", then: resumed,
			given: and(raised, func(w *world) { w.refusesSinks = errors.New("no leader") }),
		},
		story{
			name: "and withdraws nothing that a host still uses", old: true, workers: workers, given: and(raised, failing(3, "Install")),
			events: "sinks to role:worker; 2 reload, restart ballast-workers", fails: "Install has failed", then: resumed,
		},
		story{
			name: "even if that host is down in the next run", old: true, workers: workers, fails: "no route", then: resumed,
			given: and(raised, failing(3, "Install"), tried, dead(3)),
		},
		story{
			name: "and waits for its authority", old: true, workers: workers, given: and(raised, withoutAuthority),
			says: "the workers keep a certificate for each section",
		},
		story{
			name: "and until then a withdrawn section gets a successor", old: true, workers: workers,
			given: and(ownedBy("webhook"), sharing(withdrawing("reader/webhook"))),
			events: "3 gets workers/webhook/worker.crt workers/webhook/worker.key; " + toAll +
				"; sinks to webhook-2; 2 reload; 3 reload, restart ballast-workers; 1 reload",
		},
	)
}
