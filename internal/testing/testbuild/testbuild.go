// Package testbuild builds the module's programs for tests. It links each program once for all
// tests of all packages, until the source changes.
package testbuild

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// sources are the module's folders with the source of the programs.
var sources = []string{
	"admin", "archive", "client", "cmd", "doors", "fsm", "internal", "migrate", "proto", "server", "snapshots", "transport",
	"views", "workers",
}

// built remembers, by path, what this process has built. The go command takes a second just to see
// that nothing has changed.
var built struct {
	sync.Mutex
	paths map[string]bool
}

// Programs builds programs below cmd/ and returns a folder with them that belongs to the test.
func Programs(t testing.TB, names ...string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	for _, name := range names {
		if err := Program(t.Context(), filepath.Join(folder, name), name); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

// Program builds the program cmd/name with more flags for go build, and puts it at path.
func Program(ctx context.Context, path, name string, flags ...string) error {
	root, err := moduleRoot()
	if err != nil {
		return err
	}
	flags = keepPortable(flags)
	built.Lock()
	defer built.Unlock()
	made := filepath.Join(root, ".cache", "programs", fileName(name, flags))
	if !built.paths[made] {
		if err := build(ctx, root, made, name, flags); err != nil {
			return err
		}
		if built.paths == nil {
			built.paths = map[string]bool{}
		}
		built.paths[made] = true
	}
	// The caller gets a copy, because another process may build the original again.
	return copyFile(made, path)
}

// keepPortable adds the tag "portable" to the flags if this test was built with it.
func keepPortable(flags []string) []string {
	const tag = "portable"
	info, ok := debug.ReadBuildInfo()
	if !ok || !slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool {
		return s.Key == "-tags" && slices.Contains(strings.Split(s.Value, ","), tag)
	}) {
		return flags
	}
	flags = slices.Clone(flags)
	if i := slices.Index(flags, "-tags"); i >= 0 {
		flags[i+1] += "," + tag
		return flags
	}
	return append(flags, "-tags", tag)
}

var unusual = regexp.MustCompile(`[^a-zA-Z0-9]+`)

// fileName returns different names for builds with different flags.
func fileName(name string, flags []string) string {
	return strings.Trim(unusual.ReplaceAllString(strings.Join(append([]string{name}, flags...), "-"), "-"), "-")
}

func build(ctx context.Context, root, path, name string, flags []string) error {
	if err := errors.Join(look(root), os.MkdirAll(filepath.Dir(path), 0o755)); err != nil {
		return err
	}
	// Other test processes may build the same program at the same time.
	release, err := lockFile(path + ".lock")
	if err != nil {
		return err
	}
	args := append(append([]string{"build"}, flags...), "-o", path, "./cmd/"+name)
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return errors.Join(fmt.Errorf("build %s: %w\n%s", name, err, out), release())
	}
	return release()
}

// look reads the folders of the source. go test caches a result only for as long as the files that
// the test opened stay the same.
func look(root string) error {
	for _, folder := range sources {
		err := filepath.WalkDir(filepath.Join(root, folder), func(string, fs.DirEntry, error) error { return nil })
		if err != nil {
			return err
		}
	}
	return nil
}

func moduleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		// Another go.mod is not enough: the benchmarks are a module of their own below this one.
		if _, err := os.Stat(filepath.Join(dir, "cmd", "ballastd")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("cmd/ballastd is not in this directory or any parent: run the tests inside the module's tree")
}

func lockFile(path string) (release func() error, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f.Close, nil
}

func copyFile(from, to string) error {
	if err := os.Link(from, to); err == nil {
		return nil
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	// A child that is forked meanwhile would have the file open for writing, and it could not be
	// run.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o755)
	if err != nil {
		return errors.Join(err, in.Close())
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close(), in.Close())
}

// Script writes a shell script, and returns its path. The script can be run at once, even while
// parallel tests start programs.
func Script(t testing.TB, commands string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "script")
	syscall.ForkLock.RLock() // as in copyFile
	defer syscall.ForkLock.RUnlock()
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+commands+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}
