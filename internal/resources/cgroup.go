package resources

import (
	"bufio"
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// controlGroup is a control group whose limits apply to this process.
type controlGroup struct {
	name, dir string
	// own is false for the groups above the process's group.
	own bool
}

// controlGroups returns this process's groups for a controller, of version 1 or 2, each followed by
// the groups above it. root is "/", except in tests.
func controlGroups(root, controller string) (all []controlGroup) {
	// Without control groups there is no such limit.
	groups, _ := os.ReadFile(filepath.Join(root, "proc/self/cgroup"))
	mounts, _ := os.ReadFile(filepath.Join(root, "proc/self/mountinfo"))
	for line := range strings.Lines(string(groups)) {
		part := strings.SplitN(strings.TrimSpace(line), ":", 3) // number:controllers:path
		if len(part) != 3 || part[1] != "" && !slices.Contains(strings.Split(part[1], ","), controller) {
			continue
		}
		top, below, ok := findMount(mounts, controller, part[1] != "", part[2])
		for name := below; ok; name = filepath.Dir(name) {
			all = append(all, controlGroup{name: name, dir: filepath.Join(root, top, name), own: name == below})
			ok = name != "/"
		}
	}
	return all
}

// findMount finds the mount point of a controller's groups, and the position of a group below it:
// see proc_pid_mountinfo(5).
func findMount(mounts []byte, controller string, version1 bool, group string) (top, below string, ok bool) {
	for lines := bufio.NewScanner(bytes.NewReader(mounts)); lines.Scan(); {
		place, kind, found := strings.Cut(lines.Text(), " - ")
		f, k := strings.Fields(place), strings.Fields(kind)
		if !found || len(f) < 5 || len(k) < 3 {
			continue
		}
		isVersion1 := k[0] == "cgroup" && slices.Contains(strings.Split(k[2], ","), controller)
		if version1 && !isVersion1 || !version1 && k[0] != "cgroup2" {
			continue
		}
		below, err := filepath.Rel(f[3], group)
		if err != nil || strings.HasPrefix(below, "..") {
			// A container sees its own group as the top.
			below = "/"
		}
		return f[4], filepath.Join("/", below), true
	}
	return "", "", false
}
