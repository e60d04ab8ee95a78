package clusterapply

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/admin/clusterplan"
)

// withdrawsSecond follows the replacement of the second host.
const withdrawsSecond = "; 1 reload; 4 reload; 3 reload"

func working(host int) func(*world) { return func(w *world) { clear(w.host(host).fails) } }

func TestTheMembershipChanges(t *testing.T) {
	tell(t,
		story{name: "a host is added", given: planning(1, 2, 3, 4), events: "4 start; n-4 joins; 2 start; 3 start; n-2 leads; 1 start"},
		story{
			name: "one host becomes three", hosts: 1, given: planning(1, 2, 3),
			events: "2 start; 3 start; n-2 joins; n-3 joins; n-2 leads; 1 start",
		},
		story{
			name: "a host is replaced", given: and(planning(1, 4, 3), removing("n-2")),
			events: "4 start; n-4 joins n-2; 2 stop; 3 start; n-3 leads; 1 start" + withdrawsSecond,
		},
		story{
			name: "a dead host is replaced", given: and(dead(2), planning(1, 4, 3), removing("n-2")),
			events: "4 start; n-4 joins n-2; 3 start; n-3 leads; 1 start" + withdrawsSecond,
			says:   "n-2 has left the plan, but its services were not stopped",
		},
		story{
			name: "a host that hangs while it stops is left", given: and(planning(1, 4, 3), removing("n-2"), failing(2, "Retire")),
			events: "4 start; n-4 joins n-2; 3 start; n-3 leads; 1 start" + withdrawsSecond,
			says:   "the services of n-2 were not stopped",
			then:   func(*testing.T, *world) {},
		},
		story{name: "only with consent", given: planning(1, 4, 3), fails: "add --remove n-2"},
		story{
			name: "members join before others leave", hosts: 5, given: and(planning(1, 2, 3, 6), removing("n-4", "n-5")),
			events: "6 start; n-6 joins; n-4 leaves; n-5 leaves; 4 stop; 5 stop; 2 start; 3 start; n-2 leads; 1 start; " +
				"1 reload; 2 reload; 3 reload; 6 reload",
		},
		story{
			name: "no member leaves while another one is silent", hosts: 4, fails: "n-3 must catch up before n-4 is removed",
			given: and(planning(1, 2, 3), removing("n-4"), func(w *world) { w.host(3).silent = true }),
		},
		story{
			name: "or lacks its history", hosts: 4, fails: "n-3 must catch up before n-4 is removed",
			given: and(planning(1, 2, 3), removing("n-4"), func(w *world) { w.host(3).hasHole = true }),
		},
		story{
			name: "a removed member's data does not come back", fails: "has the data of n-5, which is not a member",
			given: and(planning(1, 4, 3), removing("n-2"), applied, planning(1, 2, 3), removing("n-4")),
		},
		story{
			name: "a removed member's certificate is withdrawn by a later run too", says: "withdraw member/n-2",
			given:  and(planning(1, 4, 3), removing("n-2"), failing(1, "Install"), tried, working(1), removing()),
			events: "1 start" + withdrawsSecond,
		},
		story{name: "no new cluster starts beside the old one", given: and(planning(4, 5, 6), failing(1, "ssh")), fails: "n-1 still runs"},
		story{
			name: "even if the new hosts have no route to it", hosts: 1, fails: "n-1 still runs",
			given: and(planning(4), func(w *world) { w.host(1).silent = true }),
		},
		story{
			name: "a silent old member is named", hosts: 1, given: and(planning(4), dead(1)),
			says: "n-1 at 127.0.114.1 does not answer, so it may still run", fails: "this cluster existed before",
		},
		story{
			name: "a former host runs on while the cluster does not answer", hosts: 2, workers: clusterplan.Workers{"topup": {Target: "https://a"}},
			given: and(planning(1), func(w *world) { w.host(1).facts.Running, w.members = false, []string{"n-1"} }, failing(1, "Install")),
			fails: "stopped at step 1 of 1",
		},
	)
}

func TestAFormerHostChargesNoCard(t *testing.T) {
	const (
		withdraw = "1 gets ballastd.toml; 3 gets ballastd.toml; "
		replace  = "4 start, start ballast-workers; n-4 joins n-2; "
		restarts = "3 start, restart ballast-workers; n-3 leads; 1 start" + withdrawsSecond // for the new endpoints
	)
	workers := topUps("https://a.example")
	onlyOnSecond := clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(2)}}}
	lost := and(dead(2), planning(1, 4, 3), removing("n-2"))
	returns := func(w *world) {
		delete(w.host(2).fails, "ssh")
		w.options.Remove = nil
	}
	// want checks the members' list.
	want := func(withdrawn string) func(*testing.T, *world) {
		return func(t *testing.T, w *world) {
			for _, number := range []int{1, 3, 4} {
				if got := w.host(number).config["withdrawn_certificates"]; got != withdrawn {
					t.Errorf("%s withdraws %q", w.host(number).name, got)
				}
			}
			wantNothingToDo(t, w)
		}
	}
	const both = "member/n-2,worker/n-2"
	onSeventh := clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(3), addressOf(7)}}}
	withoutSeventh := and(dead(7), func(w *world) {
		w.replan(clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(3)}}})
		wantText(w.t, failure(w.apply()), "If the host is gone, delete")
		must(w.t, os.RemoveAll(filepath.Join(w.dir, "n-at-"+addressOf(7))))
	})
	tell(t,
		story{name: "if it is dead", workers: workers, given: lost, then: want(both), events: withdraw + replace + restarts},
		story{
			name: "if it runs", workers: workers, given: and(planning(1, 4, 3), removing("n-2")), then: want(both),
			events: "2 remove ballast-workers; " + withdraw + replace + "2 stop; " + restarts,
		},
		story{
			name: "if its folder was deleted", workers: workers, events: withdraw + replace + restarts, then: want(both),
			given: and(func(w *world) { must(w.t, os.RemoveAll(filepath.Join(w.dir, "n-2"))) }, lost),
		},
		story{
			name: "if its certificate was a successor", workers: workers, events: withdraw + replace + restarts,
			given: and(sharing(withdrawing("worker/n-2")), applied, lost), then: want("worker/n-2,member/n-2,worker/n-2-2"),
		},
		story{
			name: "if the worker had left the plan before", workers: workers, given: and(func(w *world) { w.replan(clusterplan.Workers{}) }, lost),
			events: withdraw + "4 start; n-4 joins n-2; 3 start, remove ballast-workers; n-3 leads; 1 start" + withdrawsSecond,
			says:   "withdraw worker/n-2, which n-2 had",
		},
		story{
			name: "even without the authority", workers: workers, events: withdraw + replace + restarts, then: want(both),
			given: and(lost, withoutAuthority),
		},
		story{
			name: "while another host is down", workers: workers, given: and(lost, dead(1)), fails: "no route",
			events: "3 gets ballastd.toml; n-3 leads",
		},
		story{name: "but only with consent", workers: workers, given: and(lost, dead(1), removing()), fails: "no route"},
		story{
			name: "but a member that answers keeps its workers", workers: onlyOnSecond, fails: "no route",
			given: and(planning(1, 4, 3), removing("n-2"), dead(4)),
		},
		story{
			name: "even if only its member answers", workers: workers, fails: "no route",
			given: and(planning(1, 4, 3), removing("n-2"), dead(4), failing(2, "ssh")),
		},
		story{
			name: "or only its host", workers: workers, fails: "no route",
			given: and(planning(1, 4, 3), removing("n-2"), dead(4), func(w *world) { w.host(2).silent = true }),
		},
		story{name: "if it had only workers", workers: onSeventh, given: withoutSeventh, events: toAll + "; 2 reload; 3 reload; 1 reload"},
		story{
			name: "and a run that first has to start the members says so", workers: onSeventh,
			given: and(withoutSeventh, func(w *world) {
				for number := 1; number <= 3; number++ {
					w.host(number).facts.Running = false
				}
			}),
			events: "1 start; 2 start; 3 start", fails: "a former host can still use worker/n-at-" + addressOf(7),
		},
		story{name: "and is named while it is away", workers: workers, given: and(lost, applied, removing()), says: "n-2 has left the plan"},
		story{name: "and is stopped when it returns", workers: workers, given: and(lost, applied, returns), events: "2 stop"},
		story{name: "even while a host is down", given: and(lost, applied, returns, dead(3)), events: "2 stop", fails: "no route"},
		story{name: "but not while it is a member", given: and(planning(1, 4, 3), removing("n-2"), dead(3)), fails: "no route"},
		story{
			name: "and another cluster's host at its address is left alone",
			given: and(lost, applied, returns, func(w *world) {
				w.host(2).files[certificateFile] = []byte(newWorld(w.t, 3).read("n-2/member.crt"))
			}),
		},
		story{
			name: "and its successor does not start top-ups that are stopped", workers: workers, events: withdraw + replace + restarts,
			given: and(lost, func(w *world) { w.host(3).stopped = []string{"topup"} }),
			then:  func(t *testing.T, w *world) { wantText(t, w.host(4).stopped, "[topup]") },
		},
		story{
			name: "and is named if a rebuilt plan never had it", workers: workers, says: "which certificate the workers of n-2 had",
			given: and(lost, func(w *world) {
				w.replan(clusterplan.Workers{"topup": {Target: "https://a.example", Hosts: []string{addressOf(4), addressOf(3)}}})
				w.write("plan.json", strings.NewReplacer("former_hosts", "lost", "worker_certificates", "lost2").Replace(w.read("plan.json")))
			}),
			events: "4 start, start ballast-workers; n-4 joins; n-2 leaves; " + restarts, then: want(both),
		},
		story{
			name: "before the raise, whose sections get new names", old: true, workers: workers, given: lost,
			events: "3 gets workers/topup/worker.crt workers/topup/worker.key; " + withdraw + replace + restarts,
			then: func(t *testing.T, w *world) {
				wantText(t, w.host(3).workerName("workers/topup"), "writer/topup-2")
				want("member/n-2,writer/topup")(t, w)
			},
		},
		story{
			name: "but not while those cannot reach all hosts", old: true, workers: workers, given: and(lost, failing(3, "ssh")),
			fails: "ssh has failed",
		},
		story{
			name: "and a missing authority then spoils no plan", old: true, workers: workers, fails: "put the folder named authority back",
			given: and(lost, withoutAuthority),
			then: func(t *testing.T, w *world) {
				anna(w)
				_, _ = w.apply()
				wantText(t, w.host(1).config["withdrawn_certificates"], "operator/anna")
			},
		},
	)
}
