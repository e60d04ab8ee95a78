// Package netns runs a test in a network of its own, where it can use fixed ports.
package netns

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/testing/long"
)

// ownNetwork tells a test that it runs in a network of its own.
const ownNetwork = "BALLAST_TEST_OWN_NETWORK"

// Enter runs the test again in a process that has only a loopback network. It returns true in that
// process. In the first one it returns false when the other has ended, and the test must return.
func Enter(t *testing.T) bool {
	t.Helper()
	return enter(t, 0)
}

// EnterWithMounts is Enter, but what the new process mounts is private and ends with that process.
func EnterWithMounts(t *testing.T) bool {
	t.Helper()
	return enter(t, syscall.CLONE_NEWNS)
}

// EnterWithResolver is Enter, but the new process and its children see this text as their
// /etc/resolv.conf.
func EnterWithResolver(t *testing.T, resolvConf string) bool {
	t.Helper()
	if !EnterWithMounts(t) {
		return false
	}
	path := filepath.Join(t.TempDir(), "resolv.conf")
	if err := os.WriteFile(path, []byte(resolvConf), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount(path, "/etc/resolv.conf", "", unix.MS_BIND, ""); err != nil {
		t.Fatal("mount over /etc/resolv.conf:", err)
	}
	return true
}

// enter is Enter with more namespaces.
func enter(t *testing.T, unshare uintptr) bool {
	t.Helper()
	long.Test(t)
	if os.Getenv(ownNetwork) != "" {
		if err := raiseLoopback(); err != nil {
			t.Fatal(err)
		}
		return true
	}
	runtime.LockOSThread() // the death signal comes when the thread ends that started the process
	defer runtime.UnlockOSThread()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^")+"$",
		"-test.v", "-test.timeout=15m")
	cmd.Env = append(cmd.Environ(), ownNetwork+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Unshareflags: unshare, Pdeathsig: syscall.SIGKILL}
	if id := os.Geteuid(); id != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: id, Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getegid(), Size: 1}}
	}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, syscall.EPERM) {
		t.Skip("the kernel does not let this user have a network of its own:", err)
	}
	if err != nil {
		t.Fatalf("in a network of its own: %v\n%s", err, out)
	}
	t.Logf("in a network of its own:\n%s", out)
	return false
}

func raiseLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}
