//go:build lab

package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

const (
	// module is the top of the source tree.
	module = "../../.."
	// sandboxVariable is set in the process that runs inside the namespaces.
	sandboxVariable = "BALLAST_LAB_SANDBOX"
	// imageVariable names an image of this version that `make image` has built before.
	imageVariable = "BALLAST_LAB_IMAGE"
	// mappedRoot is the machine's user behind root in a user namespace.
	mappedRoot = 100_000
	// threeVotersServe completes a command line of ballast that succeeds if the cluster is whole.
	threeVotersServe = `status -o json |
		jq -e '.history_copies == 3 and (.members | all(.phase == "serving") and (map(.role) | sort) == ["leader", "voter", "voter"])'`
	// patience limits each wait.
	patience = 5 * time.Minute
)

var must = testcheck.Must

// try runs lines of shell and returns their standard output. The error has both outputs.
func try(ctx context.Context, script string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Stderr, cmd.WaitDelay = &stderr, time.Second
	out, err := cmd.Output()
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) { // a container's monitor may keep the output open
		return string(out), fmt.Errorf("%s: %w\n%s%s", script, err, out, stderr.String())
	}
	return strings.TrimSpace(string(out)), nil
}

// sh is try for lines that must succeed.
func sh(t *testing.T, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	out, err := try(ctx, script)
	must(t, err)
	return out
}

func until(t *testing.T, what string, holds func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, testcluster.Until(ctx, what, holds))
}

// await repeats lines of shell until they succeed, and returns their output.
func await(t *testing.T, script string) (out string) {
	t.Helper()
	until(t, "the command succeeds", func(ctx context.Context) (err error) {
		if out, err = try(ctx, script); err != nil {
			time.Sleep(time.Second) // these programs are too large to start many times a second
		}
		return err
	})
	return out
}

// background starts a line of shell that ends with the test. Its output goes to log/NAME.
func background(t *testing.T, name, line string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-c", "exec "+line+" >log/"+name+" 2>&1")
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it was killed
}

// showOnFailure logs the output of lines of shell if the test fails.
func showOnFailure(t *testing.T, script string) {
	t.Cleanup(func() {
		if t.Failed() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			out, _ := try(ctx, "set +e; exec 2>&1; "+script)
			t.Log(out)
		}
	})
}

// sandbox has processes, mounts, a network and a control group of its own. When its first process
// ends, all of them are gone.
type sandbox struct {
	// tools must be on PATH; install says where they come from.
	tools   []string
	install string
	// users adds a user namespace.
	users bool
	// prepare has lines of shell that run outside first, at the top of the source tree. They may
	// put files into $DIR.
	prepare string
}

// enter reports whether this process is inside. If it is not, enter runs the test once more inside,
// in a scratch directory that has the image as ballast.tar, and the caller must return.
func (s sandbox) enter(t *testing.T) (inside bool) {
	t.Helper()
	if os.Getenv(sandboxVariable) != "" {
		sh(t, `mount --make-rprivate /; mount --make-rshared /
			mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t cgroup2 cgroup2 /sys/fs/cgroup
			for d in /run /var/lib /var/log /var/tmp /var/cache /dev/shm; do mount -t tmpfs tmpfs $d; done
			ip link set lo up; mkdir log`)
		return true
	}
	if os.Getuid() != 0 {
		t.Skip("not root: namespaces and mounts need it")
	}
	for _, tool := range append(s.tools, "buildah", "catatonit", "ip", "curl", "iptables", "jq") {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not installed: apt-get install buildah catatonit iproute2 curl iptables jq %s", tool, s.install)
		}
	}
	group := controlGroup(t)
	dir, err := os.MkdirTemp("", "ballast-lab-") //nolint:usetesting // other users cannot enter t.TempDir
	must(t, err)
	defer os.RemoveAll(dir)
	self, err := os.Executable()
	must(t, err)
	sh(t, fmt.Sprintf(`DIR=%q; chmod 755 "$DIR"; cp %q "$DIR/test"; cd %s
		[ -n "${%s:-}" ] || PGO=off DIST="$DIR/dist" make -s image ARCHES=%s
		cp ${%[4]s:-"$DIR"/dist/*_image_%[5]s.tar} "$DIR/ballast.tar"
		%s`, dir, self, module, imageVariable, runtime.GOARCH, s.prepare))

	// The first process must reap the orphans of container runtimes.
	inner := exec.CommandContext(t.Context(), "catatonit", "--", filepath.Join(dir, "test"), "-test.v", "-test.run=^"+t.Name()+"$")
	inner.Dir, inner.Stdout, inner.Stderr = dir, os.Stdout, os.Stderr
	inner.Env = []string{sandboxVariable + "=1", "PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=/var/tmp", "GODEBUG=netdns=go"}
	inner.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC |
			syscall.CLONE_NEWCGROUP,
		UseCgroupFD: true, CgroupFD: int(group.Fd()), Pdeathsig: syscall.SIGKILL,
	}
	if s.users {
		sh(t, fmt.Sprintf("chown -R %d:%[1]d %q %q", mappedRoot, dir, group.Name()))
		ids := []syscall.SysProcIDMap{{HostID: mappedRoot, Size: 1 << 16}}
		a := inner.SysProcAttr
		a.Cloneflags |= syscall.CLONE_NEWUSER
		a.UidMappings, a.GidMappings, a.GidMappingsEnableSetgroups, a.Credential = ids, ids, true, &syscall.Credential{}
	}
	runtime.LockOSThread() // Pdeathsig comes when the thread that started the child ends
	defer runtime.UnlockOSThread()
	must(t, inner.Run())
	return false
}

// controlGroup makes a group of version 2 that is removed with the test.
func controlGroup(t *testing.T) *os.File {
	t.Helper()
	top, err := try(t.Context(), "findmnt --types cgroup2 --first-only --noheadings --output TARGET")
	if err != nil {
		t.Skip("this machine has no control groups of version 2")
	}
	dir := filepath.Join(top, fmt.Sprintf("ballast-lab-%d", os.Getpid()))
	must(t, os.Mkdir(dir, 0o755))
	group, err := os.Open(dir)
	t.Cleanup(func() {
		_, err := try(context.Background(), fmt.Sprintf("find %q -depth -type d -exec rmdir {} +", dir))
		must(t, errors.Join(err, group.Close()))
	})
	must(t, err)
	return group
}
