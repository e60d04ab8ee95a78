package resources

import (
	"os"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestCountsHaveTheLevelsOfADisk(t *testing.T) {
	var m CountMonitor
	for _, step := range []struct {
		used, limit uint64
		want        Level
	}{
		{896, 1024, Ample},
		{897, 1024, Low},
		{961, 1024, Tight},
		{1030, 1024, Full},
		{850, 1024, Low},
		{832, 1024, Ample},
		{59_000_000, 60_000_000, Ample},
	} {
		m.rate(hclog.NewNullLogger(), Count{Resource: Inodes}, Count{Resource: OpenFiles, Used: step.used, Limit: step.limit})
		if got := m.Counts(); len(got) != 1 || got[0].Level != step.want {
			t.Errorf("%d of %d: got %+v, want only the open files, as %v", step.used, step.limit, got, step.want)
		}
	}
}

func TestTheNearestLimitOfThreadsCounts(t *testing.T) {
	got := countThreads(tree(t, map[string]string{
		"proc/self/cgroup":               "0::/a/b\n",
		"proc/self/mountinfo":            "1 0 0:1 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n",
		"sys/fs/cgroup/a/b/pids.max":     "100\n",
		"sys/fs/cgroup/a/b/pids.current": "20\n",
		"sys/fs/cgroup/a/pids.max":       "500\n",
		"sys/fs/cgroup/a/pids.current":   "490\n",
		"sys/fs/cgroup/pids.max":         "max\n",
	}))
	if want := (Count{Resource: Threads, Used: 490, Limit: 500, From: "the control group /a"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if own := countThreads(t.TempDir()); own.Used == 0 || own.Limit == 0 {
		t.Errorf("without control groups: %+v", own)
	}
}

func TestOpenFilesAreCounted(t *testing.T) {
	before := countOpenFiles(t.TempDir())
	for range 20 {
		f, err := os.Open(os.DevNull)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
	}
	if after := countOpenFiles(t.TempDir()); after.Used < before.Used+20 || after.Limit != OpenFileLimit() {
		t.Errorf("%+v, and with 20 more: %+v", before, after)
	}
	machine := countOpenFiles(tree(t, map[string]string{"proc/sys/fs/file-nr": "9990\t0\t10000\n"}))
	if machine.Free() != 10 || machine.From != "the machine's "+fileLimitSetting {
		t.Errorf("on a machine that is nearly out of files: %+v", machine)
	}
}
