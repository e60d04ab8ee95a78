package clusterplan

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func replan(t *testing.T, out string, workers Workers, hosts ...string) Result {
	t.Helper()
	o := plan(out, hosts...)
	o.Workers = workers
	result, err := Write(o)
	must(t, err)
	return result
}

// layout has a line for each folder: its name, its host and its workers.
func layout(r Result) (lines []string) {
	for _, f := range r.Folders {
		line := f.Name + " " + f.Host
		for _, w := range f.Workers {
			line += " " + w.Name
		}
		lines = append(lines, line)
	}
	return lines
}

func wantLayout(t *testing.T, r Result, want ...string) {
	t.Helper()
	if got := layout(r); !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
}

func TestAHostIsReplacedAsOftenAsNeeded(t *testing.T) {
	out := t.TempDir()
	workers, err := readWorkers(t, `archive.target = "/srv/archive"
topup = {target = "https://shop.example/pay", hosts = ["old2.test", "c.test"]}`)
	must(t, err)
	replan(t, out, workers, "a.test", "old2.test", "c.test")
	old := FormerHost{Host: "old2.test", Number: 2}
	for number := 4; number < 16; number++ {
		old.Successor = fmt.Sprintf("old%d.test", number)
		given := []Workers{nil, workers}[number%2] // the operator's file still names the first host
		r := replan(t, out, given, "a.test", "c.test", old.Successor)
		wantLayout(t, r, "bank-1 a.test archive", fmt.Sprintf("bank-%d %s archive trial-restore topup", number, old.Successor),
			"bank-3 c.test trial-restore topup")
		if !slices.Equal(r.Left, []FormerHost{old}) {
			t.Fatalf("left: %+v, want %+v", r.Left, old)
		}
		for name, content := range files(t, out) {
			folder, _, _ := strings.Cut(name, "/")
			inUse := folder == operatorFolder || slices.ContainsFunc(r.Folders, func(f Folder) bool { return f.Name == folder })
			if inUse && strings.Contains(content, old.Host) {
				t.Errorf("%s still names %s", name, old.Host)
			}
			if base := filepath.Base(name); inUse && (base == "env" || base == folderFile) && !strings.Contains(content, old.Successor) {
				t.Errorf("%s lacks %s", name, old.Successor)
			}
		}
		retired, err := ReadFolder(filepath.Join(out, r.MemberName(old.Number)))
		if err != nil || len(retired.Workers) > 0 || retired.Peers != "" {
			t.Errorf("the old host's folder: %+v, %v", retired, err)
		}
		must(t, os.RemoveAll(filepath.Join(out, retired.Name)))
		if again := replan(t, out, given, "a.test", "c.test", old.Successor); again.Changed || again.Left != nil {
			t.Errorf("a repeat has changed the plan: %+v", again)
		}
		old = FormerHost{Host: old.Successor, Number: number}
	}
}

// Release 0.5.0 kept every lost host in the list, and stopped at nine.
func TestAnOlderPlanForgetsItsLostHosts(t *testing.T) {
	out := t.TempDir()
	r := replan(t, out, nil, strings.Fields("a b c d e f g h i")...)
	older := fmt.Sprintf(`{"cluster_id": %q, "name": "bank", "hosts": ["a", "b", "c", "d", "e", "f", "g", "h", "i"]}`, r.ClusterID)
	must(t, os.WriteFile(filepath.Join(out, planFile), []byte(older), 0o600))
	r = replan(t, out, nil, "h", "i", "j")
	wantLayout(t, r, "bank-8 h", "bank-9 i", "bank-10 j")
	if len(r.Left) != 7 || slices.ContainsFunc(r.Left, func(f FormerHost) bool { return f.Successor != "" }) {
		t.Errorf("left: %+v, want seven hosts without a successor", r.Left)
	}
}

func TestAMistakeInTheHostsCanBeUndone(t *testing.T) {
	out := t.TempDir()
	workers := Workers{"topup": {Target: "https://shop.example/pay", Hosts: []string{"b"}}}
	replan(t, out, workers, "a", "b", "c")
	key := files(t, out)["bank-2/member.key"]
	wantLayout(t, replan(t, out, nil, "a", "typo", "c"), "bank-1 a", "bank-4 typo topup", "bank-3 c")
	wantLayout(t, replan(t, out, nil, "C", "B", "A"), "bank-1 a", "bank-2 b topup", "bank-3 c")
	if files(t, out)["bank-2/member.key"] != key {
		t.Error("the host that returned has another key")
	}
	wantLayout(t, replan(t, out, nil, "a", "b", "c", "d"), "bank-1 a", "bank-2 b topup", "bank-3 c", "bank-5 d")
}

func TestAWorkerIsNeverLeftOnAHostThatIsGone(t *testing.T) {
	out := t.TempDir()
	replan(t, out, Workers{"topup": {Target: "https://shop.example/pay", Hosts: []string{"b"}}}, "a", "b", "c", "d")
	before := files(t, out)
	_, err := Write(plan(out, "a", "c", "d"))
	wantError(t, err, "the worker topup is planned for b")
	if !maps.Equal(files(t, out), before) {
		t.Error("the refused run has written something")
	}
}
