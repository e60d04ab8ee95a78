package clusterapply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// story is one run against a cluster that an earlier run has formed. The first member leads.
type story struct {
	name string
	// hosts is 3 unless it is set. blank means that there was no earlier run.
	hosts int
	blank bool
	// old means that 0.14.0 has made the plan, and that the cluster is not raised yet.
	old     bool
	workers clusterplan.Workers
	given   func(w *world)
	// restore has the source, if the run is a restore.
	restore *string
	// events are all changes, with "; " between them.
	events string
	// fails is a text in the error. says is a text in the steps or the messages.
	fails, says string
	then        func(t *testing.T, w *world)
}

func tell(t *testing.T, stories ...story) {
	t.Helper()
	for _, s := range stories {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel() // writing the plans waits for the disk
			synctest.Test(t, s.tell)
		})
	}
}

func (s story) tell(t *testing.T) {
	w := newWorld(t, cmp.Or(s.hosts, 3))
	if s.old {
		w.makeOld()
	}
	w.replan(s.workers)
	if !s.blank {
		w.mustApply()
	}
	if s.given != nil {
		s.given(w)
	}
	steps, err := w.run(func(ctx context.Context, r *Run) error {
		if s.restore != nil {
			return r.PlanRestore(ctx, strings.ReplaceAll(*s.restore, "PLAN", w.dir), nil)
		}
		return r.PlanChanges(ctx, w.consent)
	})
	if (err != nil) != (s.fails != "") || !strings.Contains(fmt.Sprint(err), s.fails) {
		t.Errorf("the run ends with %v, want %q", err, s.fails)
	}
	if got := strings.Join(w.events, "; "); got != s.events {
		t.Errorf("the changes are\n%s\nwant\n%s", got, s.events)
	}
	wantText(t, strings.ReplaceAll(strings.Join(steps, "\n")+"\n"+w.said.String(), w.dir, "PLAN"), s.says)
	if s.then != nil {
		s.then(t, w)
	}
	if err == nil && s.restore == nil && s.then == nil {
		wantNothingToDo(t, w)
	}
}

func wantNothingToDo(t *testing.T, w *world) {
	t.Helper()
	w.consent.RaiseVersion = false
	if steps, err := w.apply(); err != nil || len(steps) > 0 {
		t.Errorf("a further run has the steps %q, and ends with %v", steps, err)
	}
}

func wantText(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("got %v, want %q", got, want)
	}
}

const (
	needsRestart = "disk_low = '1MiB'"
	harmful      = "disk_low = '1PiB'"
)

func sharing(lines ...string) func(*world) { return func(w *world) { w.share(lines...) } }

// and combines the parts of a story's beginning.
func and(parts ...func(*world)) func(*world) {
	return func(w *world) {
		for _, part := range parts {
			part(w)
		}
	}
}

func failing(host int, method string) func(*world) {
	return func(w *world) { w.host(host).fails[method] = errors.New(method + " has failed") }
}

func dead(host int) func(*world) { return func(w *world) { w.host(host).die() } }

func planning(hosts ...int) func(*world) { return func(w *world) { w.replan(nil, hosts...) } }

func removing(names ...string) func(*world) { return func(w *world) { w.options.Remove = names } }

func applied(w *world) { w.mustApply() }

func tried(w *world) { _, _ = w.apply() }

// after does something once an event has happened.
func after(event string, do func(*world)) func(*world) {
	return func(w *world) {
		w.onEvent = func(happened string) {
			if happened == event {
				do(w)
			}
		}
	}
}

func topUps(target string) clusterplan.Workers {
	return clusterplan.Workers{"topup": {Target: target, Hosts: []string{addressOf(2), addressOf(3)}}}
}

func TestANewCluster(t *testing.T) {
	tell(t,
		story{name: "is formed", blank: true, events: "1 start; 2 start; 3 start; form"},
		story{name: "needs today's date", blank: true, given: func(w *world) { w.consent.NewOn = "" }, fails: "--new-on"},
		story{name: "needs equal clocks", blank: true, given: func(w *world) { w.host(2).ahead = 3 * time.Second }, fails: "run NTP"},
		story{name: "needs open ports", blank: true, given: failing(3, addressOf(1)+":7411"), fails: "7411 has failed"},
		story{
			name: "needs a way from each worker", blank: true, given: failing(7, addressOf(1)+":7401"), fails: "7401 has failed",
			workers: clusterplan.Workers{"topup": {Target: "https://a.example", Hosts: []string{addressOf(7)}}},
		},
		story{name: "needs free ports", blank: true, given: failing(2, "Listen"), fails: "Listen has failed"},
		story{name: "needs all hosts", blank: true, given: dead(2), fails: "no route"},
		story{name: "needs a host that is not another member's", blank: true, given: failing(2, "Survey"), fails: "Survey has failed"},
		story{
			name: "listens on all interfaces behind NAT", blank: true, given: func(w *world) { w.host(2).facts.BehindNAT = true },
			events: "1 start; 2 start; 3 start; form",
			then: func(t *testing.T, w *world) {
				wantText(t, w.host(1).config["listen_host"]+"|"+w.host(2).config["listen_host"], "|0.0.0.0")
				wantNothingToDo(t, w)
			},
		},
	)
}

func TestTheOrderOfRestarts(t *testing.T) {
	newProgram := func(w *world) {
		for i := range 3 {
			w.host(i+1).facts.NewPackage, w.host(i+1).facts.OldPrograms = "1.0.0", []string{"ballastd"}
		}
		w.host(2).facts.OldPrograms = []string{"ballastd", "ballast-workers"}
	}
	const upgrade = "2 package; 2 start; 3 package; 3 start; 1 package; n-2 leads; 1 start; 2 restart ballast-workers"
	tell(t,
		story{name: "nothing to do"},
		story{name: "a reload", given: sharing("log_level = 'warn'"), events: "2 reload; 3 reload; 1 reload"},
		story{
			name: "the leader comes last, and hands over", given: sharing(needsRestart), events: "2 start; 3 start; n-2 leads; 1 start",
			says: "n-2: restart ballastd (disk_low)\nn-3: restart ballastd (disk_low)\nn-1:",
		},
		story{
			name: "even if it has changed", given: and(sharing(needsRestart), after("2 start", func(w *world) { w.leader = "n-3" })),
			events: "2 start; 1 start; n-1 leads; 3 start",
		},
		story{
			name: "a stopped member comes first", given: and(sharing(needsRestart), func(w *world) { w.host(3).facts.Running = false }),
			events: "3 start; 2 start; n-2 leads; 1 start",
		},
		story{
			name: "a harmed member comes first", given: and(sharing(needsRestart), func(w *world) { w.host(3).config["disk_low"] = "1PiB" }),
			events: "3 start; 2 start; n-2 leads; 1 start",
		},
		story{
			name: "even if it leads", given: and(sharing(needsRestart), func(w *world) { w.host(1).config["disk_low"] = "1PiB" }),
			events: "n-2 leads; 1 start; 3 start; n-3 leads; 2 start",
		},
		story{
			name: "the list has the leader last while a dead host is replaced", given: and(dead(2), planning(1, 4, 3), removing("n-2")),
			events: "4 start; n-4 joins n-2; 3 start; n-3 leads; 1 start" + withdrawsSecond, says: "n-3: restart ballastd (peers)\nn-1:",
		},
		story{
			name: "a silent member comes first", given: and(sharing(needsRestart), func(w *world) { w.host(3).silent = true }),
			says: "n-3 runs, but does not answer", events: "3 reload", fails: "The log of n-3 ends with",
		},
		story{
			name: "so does one that could not start again", given: and(sharing(needsRestart), func(w *world) { w.host(3).problem = "bad" }),
			events: "3 start; 2 start; n-2 leads; 1 start",
		},
		story{
			name: "and one that keeps the others waiting", events: "3 start", fails: "n-3 ",
			given: and(sharing(needsRestart), func(w *world) { w.host(3).hasHole = true }),
		},
		story{
			name: "a file that is read only at the start", events: "3 start", says: "restart ballastd (changed files)",
			given: func(w *world) { w.host(3).facts.FilesChanged = time.Now().Add(time.Hour) },
		},
		story{name: "workers follow all members", workers: topUps("https://a.example"), given: newProgram, events: upgrade},
		story{
			name: "the version rises only on request", workers: topUps("https://a.example"),
			given: and(newProgram, func(w *world) { w.consent.RaiseVersion = true }), events: upgrade + "; raise",
		},
		story{
			name: "and only while all members are well", fails: "n-3 ",
			given: func(w *world) { w.consent.RaiseVersion, w.host(3).lags = true, true },
		},
		story{
			name: "a locked package manager is waited for", workers: topUps("https://a.example"),
			given: and(newProgram, func(w *world) { w.host(2).busyFor = 100 }), events: upgrade, says: "holds the package manager's lock",
		},
		story{
			name: "but not for ever", given: and(newProgram, func(w *world) { w.host(2).busyFor = 1e6 }),
			fails: "holds the package manager's lock",
		},
	)
}

func TestNoStepMakesThingsWorse(t *testing.T) {
	// newTarget also ends the section on one host.
	newTarget := func(host int, reason string) func(*world) {
		return func(w *world) {
			w.replan(topUps("https://b.example"))
			ended := &ballastv1.WorkerProcess{Host: addressOf(host), Problem: workerkind.EndedProblem(reason)}
			w.reports = []*ballastv1.Worker{{Kind: workerkind.TopUp, Processes: []*ballastv1.WorkerProcess{ended}}}
		}
	}
	tell(t,
		story{
			name: "a member that does not come back", given: sharing("log_format = 'broken'"),
			events: "2 start", fails: "n-2 has not come back: no answer\nThe log of n-2 ends with:\nthe log's last line",
		},
		story{
			name: "a member that does not reload", given: and(sharing("log_level = 'warn'"), failing(2, "reload")),
			events: "2 reload", fails: "n-2 has not loaded its new files",
		},
		story{
			name: "a harmful setting, although five voters could spare two", hosts: 5, given: sharing(harmful),
			events: "2 start", fails: "stopped at step 1 of 5. Remove the cause, then repeat the command.\nstopped waiting; you can repeat " +
				"this command: n-2 was started with the plan's settings, but n-2 is low on disk space",
		},
		story{
			name: "the same setting in a repeated run", hosts: 5, given: and(sharing(harmful), tried),
			fails: "n-2 already has this disk_low, and n-2 is low on disk space",
		},
		story{
			name: "but another setting passes an unwell member", hosts: 5, events: "3 start",
			given: func(w *world) {
				w.write("n-2/ballastd.toml", harmful+"\n"+w.read("n-2/ballastd.toml"))
				tried(w)
				w.write("n-3/ballastd.toml", needsRestart+"\n"+w.read("n-3/ballastd.toml"))
			},
		},
		story{
			name: "a setting that harms a member later", hosts: 5, events: "2 start; 3 start", fails: "n-2 was started with the plan's settings",
			given: and(sharing(needsRestart), after("3 start", func(w *world) { w.host(2).config["disk_low"] = "1PiB" })),
		},
		story{
			name: "a member that is harmed during the next wait", hosts: 5, events: "2 start; 3 start; 4 start; 5 start; n-2 leads",
			given: and(sharing(needsRestart), after("n-2 leads", func(w *world) { w.host(3).config["disk_low"] = "1PiB" })),
			fails: "n-1 keeps running as before",
		},
		story{
			name: "a worker that does not stay up", workers: topUps("https://a.example"), fails: "topup runs nowhere",
			given: func(w *world) {
				w.workersFail, w.host(2).loaded = errors.New("topup runs nowhere"), ""
			},
			events: "2 reload, start ballast-workers",
		},
		story{
			name: "no spare", fails: "writes would stop without n-2, because n-3 is low on disk space",
			given: func(w *world) {
				w.write("n-3/ballastd.toml", harmful+"\n"+w.read("n-3/ballastd.toml"))
				_, _ = w.apply()
				w.write("n-2/ballastd.toml", needsRestart+"\n"+w.read("n-2/ballastd.toml"))
			},
		},
		story{
			name: "another member is unwell", fails: "n-2 keeps running as before",
			given: func(w *world) {
				w.write("n-2/ballastd.toml", "log_level = 'warn'\n"+w.read("n-2/ballastd.toml"))
				w.host(3).lags = true
			},
		},
		story{
			name: "two voters", hosts: 2, given: sharing(needsRestart), events: "2 reload; 1 reload",
			says: "n-2 is not restarted, because the other members are no majority", then: func(*testing.T, *world) {},
		},
		story{
			name: "a lost lock", given: and(sharing(needsRestart), after("2 start", failing(1, "Clock"))),
			events: "2 start", fails: "Clock has failed",
		},
		story{
			name: "an edit on a host during the run", events: "2 start", fails: "was edited",
			given: and(sharing(needsRestart), after("2 start", func(w *world) { w.host(3).facts.Refusal = "a file was edited" })),
		},
		story{
			name: "settings that stop a worker", workers: topUps("https://a.example"),
			given:  and(func(w *world) { w.replan(topUps("https://b.example")) }, failing(2, "CheckSteady")),
			events: "2 reload, restart ballast-workers", fails: "n-3 keeps its old settings",
		},
		story{
			name: "settings that end a section", workers: topUps("https://a.example"), given: newTarget(2, "no such file"),
			events: "2 reload, restart ballast-workers", fails: "n-3 keeps its old settings, because the new settings fail on n-2",
		},
		story{
			name: "but not if the old settings end it", workers: topUps("https://a.example"), given: newTarget(3, "no such file"),
			events: "2 reload, restart ballast-workers; 3 reload, restart ballast-workers",
		},
		story{
			name: "nor if it waits for the other host's change", workers: topUps("https://a.example"), given: newTarget(2, workerkind.OtherRoute),
			events: "2 reload, restart ballast-workers; 3 reload, restart ballast-workers",
		},
		story{name: "a host that cannot record the revision", given: and(sharing(needsRestart), failing(3, "Stamp")), fails: "Stamp has failed"},
		story{name: "an unfinished restore", given: func(w *world) { w.host(1).facts.Restored = "x" }, fails: "a restore was interrupted"},
		story{name: "a member that is unwell at the end", given: func(w *world) { w.host(3).lags = true }, fails: "n-3"},
		story{
			name: "a member that joins during the run", events: "2 reload; 3 reload; 1 reload",
			fails: `but the cluster lists ["n-1" "n-2" "n-3" "n-9"]`,
			given: and(sharing("log_level = 'warn'"), after("1 reload", func(w *world) {
				m := w.host(9)
				m.name = "n-9"
				m.facts.Running = true
				m.facts.HasData = true
				w.members = append(w.members, "n-9")
			})),
		},
	)
}

func TestAnUnknownKeyIsFoundBeforeAnyStep(t *testing.T) {
	const misspelt = "redis_adress = ':7441'"
	tell(t,
		story{name: "by a running member", given: sharing(misspelt), fails: `"redis_adress": correct members.toml in`},
		story{
			name: "in a member's own file", fails: "correct n-2/ballastd.toml in",
			given: func(w *world) { w.write("n-2/ballastd.toml", misspelt+"\n"+w.read("n-2/ballastd.toml")) },
		},
		story{
			name: "unless its program changes", hosts: 1, events: "1 reload", then: func(*testing.T, *world) {},
			given: and(sharing(misspelt), func(w *world) { w.host(1).facts.OldPrograms = []string{"ballastd"} }),
		},
	)
}

func TestAnOutdatedCopyOfThePlanIsRefused(t *testing.T) {
	// behind switches to a copy from before a run.
	behind := func(change func(*world)) func(*world) {
		return func(w *world) {
			old := w.copyPlan()
			change(w)
			_, _ = w.apply()
			w.dir = old
		}
	}
	warn := sharing("log_level = 'warn'")
	tell(t,
		story{name: "as it is", given: behind(warn), fails: "this copy of the plan is outdated"},
		story{name: "after an edit", given: and(behind(warn), sharing(needsRestart)), fails: "this copy of the plan is outdated"},
		story{name: "unless it has the same change", given: and(behind(warn), warn)},
		story{
			name: "unless the operator insists", events: "2 reload; 3 reload; 1 reload",
			given: and(behind(warn), func(w *world) { w.options.Overwrite = []string{w.host(1).facts.Revision} }),
		},
		story{
			name: "unless it undoes a failed run", given: behind(sharing(harmful)), events: "2 start",
			says: "from a run that did not finish",
		},
		story{name: "if it does more than that", given: and(behind(sharing(harmful)), warn), fails: "this copy of the plan is outdated"},
		story{
			name: "if a host is back at an earlier right of this copy", fails: "has other oidc_ keys",
			given: func(w *world) {
				earlier := w.host(2).files[clusterplan.ConfigFile]
				w.share("oidc_writer_groups = 'all'")
				w.mustApply()
				w.host(2).files[clusterplan.ConfigFile] = earlier
			},
		},
		story{
			name: "if a right was narrowed by ballast cluster install", fails: "has other oidc_ keys",
			given: func(w *world) {
				m := w.host(2)
				m.files[clusterplan.ConfigFile] = clusterplan.SetKey(m.files[clusterplan.ConfigFile], "oidc_writer_groups", "few")
			},
			then: func(t *testing.T, w *world) {
				_, err := w.apply()
				w.options.Overwrite = []string{regexp.MustCompile(`\w+$`).FindString(err.Error())}
				w.mustApply()
			},
		},
	)
}

func TestAPackageThatWouldStopWritesIsRefusedBeforeAnyStep(t *testing.T) {
	for name, upgrade := range map[string]func(*hostinstall.Facts){
		"a new package":        func(f *hostinstall.Facts) { f.NewPackage = version.Release() },
		"an installed package": func(f *hostinstall.Facts) { f.OldPrograms = []string{hostinstall.MemberUnit} },
	} {
		w := newWorld(t, 3)
		w.mustApply()
		w.clusterVersion = feature.OldestServed - 1
		w.mustApply() // other changes stay possible
		upgrade(&w.host(2).facts)
		if steps, err := w.apply(); err == nil || !strings.Contains(err.Error(), feature.RaiseCommand) || len(steps)+len(w.events) > 0 {
			t.Errorf("%s: %v, with the steps %q", name, err, steps)
		}
		w.clusterVersion = feature.OldestServed
		w.mustApply()
	}
}

func TestTwoRunsAreKeptApart(t *testing.T) {
	locked := func(w *world) { w.host(1).fails["ssh"] = errLocked }
	tell(t,
		story{
			name: "by the hosts' locks", fails: "another run",
			given: and(locked, func(w *world) { w.host(2).fails["ssh"] = errLocked }, sharing(withdrawing("operator/anna"))),
		},
		story{
			name: "but one lock holds up no withdrawal", given: and(locked, sharing(withdrawing("operator/anna"))),
			events: "2 gets ballastd.toml; 3 gets ballastd.toml; n-2 leads", fails: "another run",
		},
	)
	w := newWorld(t, 1)
	_, err := w.run(func(context.Context, *Run) error { return failure(w.apply()) })
	wantText(t, err, "another run is working with")
}

func TestAStepNamesWhatChangesInEachSection(t *testing.T) {
	h := &host{}
	h.Steps = []hostinstall.Step{{Unit: hostinstall.WorkersUnit, Action: hostinstall.Restarted}}
	h.Sections = []hostinstall.Section{
		{Name: "archive"}, {Name: "webhook", New: true}, {Name: "topup", Stopped: true, Changes: []string{"NEW SIGNING SECRET"}},
	}
	wantText(t, h.actions(), "restart ballast-workers (webhook: new; topup: NEW SIGNING SECRET, stays stopped)")
}

func TestOnlySomeKeysNeedARestart(t *testing.T) {
	for config, want := range map[string]string{
		"disk_low = 0":                      "",
		"disk_low = 0\nlog_format = 'text'": "",
		"disk_low = 0\nlog_level = 'info'":  "",
		"disk_low = 0\nlog_level = 'warn'":  "reload ballastd (log_level)",
		"disk_low = 1\nlog_level = 'warn'":  "restart ballastd (disk_low)",
		"":                                  "restart ballastd (disk_low)",
	} {
		h := &host{source: hostinstall.Source{Files: map[string][]byte{clusterplan.ConfigFile: []byte(config)}}}
		h.Running, h.source.Folder.Peers = true, "a:7411"
		h.examined = &ballastv1.ExamineResponse{Configuration: []*ballastv1.ConfigurationValue{
			{Key: "disk_low", Value: "0", Origin: "file /etc/ballast/ballastd.toml"},
			{Key: "log_level", Value: "info", Origin: "default"},
			{Key: "log_format", Value: "json", Origin: "flag --log-format"},
		}}
		if got := h.actions(); got != want {
			t.Errorf("%q: got %q, want %q", config, got, want)
		}
	}
}

func TestClocksAreCompared(t *testing.T) {
	const s = time.Second
	for second, accepted := range map[reading]bool{
		{"near", s, s}: true, {"slow to answer", -9 * s, 9 * s}: true, {"ahead", 3 * s, 4 * s}: false, {"behind", -4 * s, -3 * s}: false,
	} {
		if err := compareClocks([]reading{{host: "a"}, second}); (err == nil) != accepted {
			t.Errorf("%s: %v", second.host, err)
		}
	}
	if compareClocks([]reading{{"a", -time.Hour, -time.Hour}}) == nil {
		t.Error("a host may be an hour behind this machine")
	}
}

func TestUnusableOptionsAreRefused(t *testing.T) {
	w := newWorld(t, 1)
	w.options.Package = "ballast.tar.gz"
	wantText(t, failure(w.apply()), "expected a .deb or an .rpm")
	w.options.Package = ""
	plan := w.read("plan.json")
	for _, edit := range [][3]string{{`"in_place": false`, `"in_place": true`, "--in-place"}, {addressOf(1), "-v", "expected a host name"}} {
		w.write("plan.json", strings.Replace(plan, edit[0], edit[1], 1))
		wantText(t, failure(w.apply()), edit[2])
	}
}

func TestAnInterruptionIsNoLostHost(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Open(ctx, Options{Dir: newWorld(t, 1).dir, Say: func(string) {}})
	if !slices.Contains(strings.Fields(fmt.Sprint(err)), "interrupted") {
		t.Errorf("got %v", err)
	}
}
