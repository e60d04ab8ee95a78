package clusterapply

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/admin/clusterplan"
)

func TestTheMembershipChanges(t *testing.T) {
	tell(t,
		story{name: "a host is added", given: planning(1, 2, 3, 4), events: "4 start; n-4 joins; 2 start; 3 start; n-2 leads; 1 start"},
		story{
			name: "one host becomes three", hosts: 1, given: planning(1, 2, 3),
			events: "2 start; 3 start; n-2 joins; n-3 joins; n-2 leads; 1 start",
		},
		story{
			name: "a host is replaced", given: and(planning(1, 4, 3), removing("n-2")),
			events: "4 start; n-4 joins n-2; 2 stop; 3 start; n-3 leads; 1 start",
		},
		story{
			name: "a dead host is replaced", given: and(dead(2), planning(1, 4, 3), removing("n-2")),
			events: "4 start; n-4 joins n-2; 3 start; n-3 leads; 1 start", says: "n-2 has left the plan, but its services were not stopped",
		},
		story{
			name: "a host that hangs while it stops is left", given: and(planning(1, 4, 3), removing("n-2"), failing(2, "Retire")),
			events: "4 start; n-4 joins n-2; 3 start; n-3 leads; 1 start", says: "the services of n-2 were not stopped",
			then: func(*testing.T, *world) {},
		},
		story{name: "only with consent", given: planning(1, 4, 3), fails: "add --remove n-2"},
		story{
			name: "members join before others leave", hosts: 5, given: and(planning(1, 2, 3, 6), removing("n-4", "n-5")),
			events: "6 start; n-6 joins; n-4 leaves; n-5 leaves; 4 stop; 5 stop; 2 start; 3 start; n-2 leads; 1 start",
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
			name: "a removed member's data does not come back", fails: "has the data of n-2, which is not a member",
			given: and(planning(1, 4, 3), removing("n-2"), applied, planning(1, 2, 3), removing("n-4")),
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
		newKey   = "3 gets workers/topup/worker.crt workers/topup/worker.key; "
		withdraw = "1 gets ballastd.toml; 3 gets ballastd.toml; "
		replace  = "4 start, start ballast-topup; n-4 joins n-2; "
		restarts = "3 start, restart ballast-topup; n-3 leads; 1 start"
	)
	workers := topUps("https://a.example")
	onlyOnSecond := clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(2)}}}
	lost := and(dead(2), planning(1, 4, 3), removing("n-2"))
	returns := func(w *world) {
		delete(w.host(2).fails, "ssh")
		w.options.Remove = nil
	}
	// want checks the members' list, and the name in the certificates of the planned workers.
	want := func(withdrawn, name string) func(*testing.T, *world) {
		return func(t *testing.T, w *world) {
			for _, number := range []int{1, 3, 4} {
				m := w.host(number)
				id, found := identityIn(m.installed(), "workers/topup/worker.crt")
				if got := m.config["withdrawn_certificates"]; got != withdrawn || found && id.Name != name {
					t.Errorf("%s withdraws %q, and its worker is %v", m.name, got, id)
				}
			}
			wantNothingToDo(t, w)
		}
	}
	tell(t,
		story{
			name: "if it is dead", workers: workers, given: lost, then: want("writer/topup", "topup-2"),
			events: newKey + withdraw + replace + restarts,
		},
		story{
			name: "if it runs", workers: workers, given: and(planning(1, 4, 3), removing("n-2")), then: want("writer/topup", "topup-2"),
			events: "2 remove ballast-topup; " + newKey + withdraw + replace + "2 stop; " + restarts,
		},
		story{
			name: "if its folder was deleted", workers: workers, events: newKey + withdraw + replace + restarts,
			given: and(func(w *world) { must(w.t, os.RemoveAll(filepath.Join(w.dir, "n-2"))) }, lost),
		},
		story{
			name: "if the worker had left the plan before", workers: workers, given: and(func(w *world) { w.replan(clusterplan.Workers{}) }, lost),
			events: withdraw + "4 start; n-4 joins n-2; 3 start, remove ballast-topup; n-3 leads; 1 start",
			says:   "withdraw writer/topup, which n-2 had",
		},
		story{
			name: "while another host is down", workers: workers, given: and(lost, dead(1)), fails: "no route",
			events: newKey + "3 gets ballastd.toml; n-3 leads",
		},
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
		story{
			name: "if its worker then runs nowhere", workers: onlyOnSecond, given: and(lost, dead(1)), fails: "no route",
			events: "3 gets ballastd.toml; n-3 leads", says: "ballast-topup runs nowhere until this command has started it on n-4",
		},
		story{
			name: "but not if the only live worker's host is silent", workers: workers, given: and(lost, failing(3, "ssh")),
			says:  "on n-3 cannot get a new certificate, because its host is out of reach\nwarning: writer/topup is not withdrawn yet",
			fails: "ssh has failed",
		},
		story{
			name: "nor before the members trust the authority", workers: workers, events: replace + restarts, // for its new endpoints
			given: and(lost, trustBoth, func(w *world) { w.write("n-4/ca.crt", w.read("operator/ca.crt")) }),
			says:  "ballast-topup on n-3 cannot get a new certificate, because the members do not trust its authority yet",
			fails: "a former host can still use writer/topup",
			then: func(t *testing.T, w *world) {
				w.mustApply()
				want("writer/topup", "topup-2")(t, w)
			},
		},
		story{
			name:    "if one of two live workers gets its certificate",
			workers: clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(1), addressOf(2), addressOf(3)}}},
			given:   and(lost, dead(1)), events: newKey + "3 gets ballastd.toml; n-3 leads", fails: "no route",
			says: "ballast-topup on n-1 cannot get a new certificate",
		},
		story{name: "but only with consent", workers: workers, given: and(lost, dead(1), removing()), fails: "no route"},
		story{
			name:    "if it had only workers",
			workers: clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(3), addressOf(7)}}},
			given: and(dead(7), func(w *world) {
				w.replan(clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(3)}}})
				wantText(w.t, failure(w.apply()), "If the host is gone, delete")
				must(w.t, os.RemoveAll(filepath.Join(w.dir, "n-at-"+addressOf(7))))
			}),
			events: newKey + toAll + "; 2 reload; 3 reload, restart ballast-topup; 1 reload",
		},
		story{
			name:    "and a run that first has to start the members says so",
			workers: clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(3), addressOf(7)}}},
			given: and(dead(7), func(w *world) {
				w.replan(clusterplan.Workers{"topup": {Target: "https://a", Hosts: []string{addressOf(3)}}})
				must(w.t, os.RemoveAll(filepath.Join(w.dir, "n-at-"+addressOf(7))))
				for number := 1; number <= 3; number++ {
					w.host(number).facts.Running = false
				}
			}),
			events: "1 start; 2 start; 3 start", fails: "a former host can still use writer/topup",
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
			name: "and the worker's first name can still be withdrawn", workers: workers,
			given: and(lost, applied, sharing(withdrawing("writer/topup"))), then: want("writer/topup,writer/topup-2", "topup-3"),
			events: "4 gets workers/topup/worker.crt workers/topup/worker.key; " + newKey + "1 gets ballastd.toml; 4 gets ballastd.toml; " +
				"3 gets ballastd.toml; 1 reload; 4 reload, restart ballast-topup; 3 reload, restart ballast-topup",
		},
		story{
			name: "and sends no event", workers: clusterplan.Workers{"webhook": {Target: "https://a", Hosts: []string{addressOf(2)}}}, given: lost,
			events: withdraw + "sinks to webhook-2; 4 start, start ballast-webhook; n-4 joins n-2; 3 start; n-3 leads; 1 start",
		},
		story{
			name: "and its sinks are handed over by a repeated run", workers: clusterplan.Workers{"webhook": {Target: "https://a"}},
			given:  and(planning(4, 2, 3), removing("n-1"), dead(1), dead(4), tried),
			events: "sinks to webhook-2", fails: "no route",
		},
		story{
			name: "and is named if a rebuilt plan never had it", workers: workers, says: "the plan does not know which workers n-2 had",
			given: and(lost, func(w *world) {
				w.replan(clusterplan.Workers{"topup": {Target: "https://a.example", Hosts: []string{addressOf(4), addressOf(3)}}})
				w.write("plan.json", strings.NewReplacer("former_hosts", "lost", `"n-2"`, `"n-3"`).Replace(w.read("plan.json")))
			}),
			events: "4 start, start ballast-topup; n-4 joins; n-2 leaves; " + restarts,
		},
		story{
			name: "and a missing authority spoils no plan", workers: workers, fails: "put the folder named authority back",
			given: and(lost, func(w *world) { must(w.t, os.RemoveAll(filepath.Join(w.dir, "authority"))) }),
			then: func(t *testing.T, w *world) {
				anna(w)
				_, _ = w.apply()
				wantText(t, w.host(1).config["withdrawn_certificates"], "operator/anna")
			},
		},
	)
}
