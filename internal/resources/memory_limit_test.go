package resources

import (
	"os"
	"path/filepath"
	"testing"
)

// tree makes files below a folder that stands for the root.
func tree(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

const (
	secondMount = "25 1 0:22 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate"
	firstMount  = "32 31 0:29 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n35 31 0:32 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory"
)

func TestLimitOfControlGroups(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  MemoryLimit
	}{
		"none": {nil, MemoryLimit{}},
		"second version": {map[string]string{
			"proc/self/cgroup": "0::/system.slice/ballastd.service", "proc/self/mountinfo": secondMount,
			"sys/fs/cgroup/system.slice/ballastd.service/memory.max": "419430400",
		}, MemoryLimit{419430400, "the control group /system.slice/ballastd.service"}},
		"throttled before": {map[string]string{
			"proc/self/cgroup": "0::/a", "proc/self/mountinfo": secondMount,
			"sys/fs/cgroup/a/memory.max": "400", "sys/fs/cgroup/a/memory.high": "300",
		}, MemoryLimit{300, "the control group /a"}},
		"of a group above": {map[string]string{
			"proc/self/cgroup": "0::/a/b", "proc/self/mountinfo": secondMount,
			"sys/fs/cgroup/a/memory.max": "300", "sys/fs/cgroup/a/b/memory.max": "max",
		}, MemoryLimit{300, "the control group /a"}},
		"first version": {map[string]string{
			"proc/self/cgroup": "5:cpu,cpuacct:/x\n4:memory:/a\n0::/", "proc/self/mountinfo": firstMount + "\n" + secondMount,
			"sys/fs/cgroup/memory/a/memory.limit_in_bytes": "500", "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712",
		}, MemoryLimit{500, "the control group /a"}},
		"in a container": {map[string]string{
			"proc/self/cgroup":                           "4:memory:/docker/1234",
			"proc/self/mountinfo":                        "35 31 0:32 /docker/1234 /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "600",
		}, MemoryLimit{600, "the control group /"}},
		"of a group above the container": {map[string]string{
			"proc/self/cgroup": "4:memory:/", "proc/self/mountinfo": firstMount,
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712",
			"sys/fs/cgroup/memory/memory.stat":           "rss 5\nhierarchical_memory_limit 800\nhierarchical_memsw_limit 700",
		}, MemoryLimit{800, "a control group above this container"}},
		"in a container that sees its host's path": {map[string]string{
			"proc/self/cgroup": "0::/../host", "proc/self/mountinfo": secondMount, "sys/fs/cgroup/memory.max": "700",
		}, MemoryLimit{700, "the control group /"}},
		"malformed": {
			map[string]string{
				"proc/self/cgroup": "x\n::\n0::/a", "proc/self/mountinfo": "- \n" + secondMount, "sys/fs/cgroup/a/memory.max": "many",
			}, MemoryLimit{},
		},
	} {
		if got := groupLimit(tree(t, c.files)); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestFindLimit(t *testing.T) {
	if l := FindMemoryLimit(); l.Bytes < 16<<20 || l.From == "" {
		t.Errorf("this process may use %+v", l)
	}
}
