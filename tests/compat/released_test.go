//go:build compat

package compat

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// release is a released commit, whose data is in testdata.
type release struct {
	commit string
	// clusterVersion is the newest one that it applies.
	clusterVersion uint32
	// lastEntry is shortly after the newest entry of its testdata. Members get a clock that goes on
	// from there: by today's, holds have expired and ids are forgotten.
	lastEntry time.Time
	// backedUp is the number of entries in its backup, from 0.2.0 on.
	backedUp int
}

var (
	v010 = release{commit: "604ce12", clusterVersion: 1, lastEntry: time.Date(2026, 12, 21, 10, 48, 14, 100_000_000, time.UTC)}
	v020 = release{commit: "b7962bc2", clusterVersion: 2, lastEntry: time.Date(2026, 12, 26, 7, 37, 40, 0, time.UTC), backedUp: 36}
	v030 = release{commit: "a8addf12", clusterVersion: 3, lastEntry: time.Date(2026, 12, 26, 19, 2, 10, 0, time.UTC), backedUp: 41}
	v040 = release{commit: "86921c26", clusterVersion: 4, lastEntry: time.Date(2026, 12, 28, 14, 22, 26, 0, time.UTC), backedUp: 41}
	v050 = release{commit: "86b9007e", clusterVersion: 5, lastEntry: time.Date(2026, 12, 29, 11, 37, 45, 0, time.UTC), backedUp: 41}
	v060 = release{commit: "575b0b32", clusterVersion: 6, lastEntry: time.Date(2026, 12, 30, 7, 0, 31, 0, time.UTC), backedUp: 44}
	v070 = release{commit: "7d2226f6", clusterVersion: 7, lastEntry: time.Date(2026, 12, 31, 5, 54, 48, 0, time.UTC), backedUp: 50}
	v080 = release{commit: "295f951c", clusterVersion: 8, lastEntry: time.Date(2027, 1, 1, 4, 39, 26, 0, time.UTC), backedUp: 50}
	v090 = release{commit: "3d9d08ca", clusterVersion: 9, lastEntry: time.Date(2027, 1, 2, 0, 47, 15, 0, time.UTC), backedUp: 54}

	v0100 = release{commit: "c8dd5b57", clusterVersion: 10, lastEntry: time.Date(2027, 1, 2, 23, 12, 16, 0, time.UTC), backedUp: 65}
	v0110 = release{commit: "e5dd3642", clusterVersion: 10, lastEntry: time.Date(2027, 1, 4, 5, 18, 1, 0, time.UTC), backedUp: 65}
	v0120 = release{commit: "c5f61429", clusterVersion: 11, lastEntry: time.Date(2027, 1, 4, 19, 34, 31, 0, time.UTC), backedUp: 80}
	v0130 = release{commit: "3dc42bed", clusterVersion: 12, lastEntry: time.Date(2027, 1, 5, 11, 43, 59, 0, time.UTC), backedUp: 97}
	v0140 = release{commit: "1d61376c", clusterVersion: 13, lastEntry: time.Date(2027, 1, 9, 2, 7, 56, 0, time.UTC), backedUp: 108}

	releases = []release{v010, v020, v030, v040, v050, v060, v070, v080, v090, v0100, v0110, v0120, v0130, v0140}

	previous = releases[len(releases)-1]
)

// eachRelease runs a subtest for the first release that has a feature, and for each later one.
func eachRelease(t *testing.T, first release, test func(t *testing.T, r release)) {
	t.Helper()
	parallel(t)
	for _, r := range releases[slices.Index(releases, first):] {
		t.Run(r.commit, func(t *testing.T) {
			parallel(t)
			test(t, r)
		})
	}
}

// parallel lets a test run beside others, unless it records: that changes the environment.
func parallel(t *testing.T) {
	t.Helper()
	if !*record {
		t.Parallel()
	}
}

// file returns the absolute path of a file in the release's testdata.
func (r release) file(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("testdata", r.commit, name))
	must(t, err)
	return path
}

// read returns the content of a file in the release's testdata.
func (r release) read(t *testing.T, name string) string {
	t.Helper()
	return readFile(t, r.file(t, name))
}

// unpack returns a new folder with the content of an archive file in the release's testdata.
func (r release) unpack(t *testing.T, name string) string {
	t.Helper()
	dir := t.TempDir()
	command(t, "", "tar", "-xJf", r.file(t, name), "-C", dir)
	return dir
}

// previousFile returns the absolute path of a file in testdata/previous.
func previousFile(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("testdata", "previous", name))
	must(t, err)
	return path
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// cache keeps what is built of the previous release between runs.
const cache = "../../.cache/compat"

// These let one test at a time fill the cache.
var unpacking, building sync.Mutex

// patience bounds every wait for something that will happen.
const patience = 2 * time.Minute

// programs is a folder with ballast and ballastd, which listen to internal/faults.
type programs string

func (p programs) ballast() string  { return filepath.Join(string(p), "ballast") }
func (p programs) ballastd() string { return filepath.Join(string(p), "ballastd") }

// previousSource returns the folder with the previous release's source.
func previousSource(t *testing.T) string {
	t.Helper()
	unpacking.Lock()
	defer unpacking.Unlock()
	dir, err := filepath.Abs(filepath.Join(cache, previous.commit))
	must(t, err)
	source := filepath.Join(dir, "source")
	if _, err := os.Stat(source); err == nil {
		return source
	}
	must(t, os.MkdirAll(dir, 0o755))
	made, err := os.MkdirTemp(dir, "source-") // renamed when it is whole
	must(t, err)
	command(t, "../..", "sh", "-c", `set -e; git archive --output "$1/all.tar" "$0"; tar -xf "$1/all.tar" -C "$1"; rm "$1/all.tar"`,
		previous.commit, made)
	must(t, os.Rename(made, source))
	return source
}

// previousPrograms returns the previous release's programs, which are built once.
func previousPrograms(t *testing.T) programs {
	t.Helper()
	building.Lock()
	defer building.Unlock()
	source := previousSource(t)
	built := programs(filepath.Join(source, "..", "bin"))
	if _, err := os.Stat(string(built)); err == nil {
		return built
	}
	made, err := os.MkdirTemp(filepath.Dir(source), "bin-")
	must(t, err)
	command(t, source, "go", "build", "-buildvcs=false", "-tags", "faults", "-o", made+"/", "./cmd/ballast", "./cmd/ballastd")
	must(t, os.Rename(made, string(built)))
	return built
}

// command runs a command that must succeed, and returns what it prints.
func command(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	out, err := try(t.Context(), dir, nil, name, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// runReleasedTests fails if a release's own tests fail twice, and returns what they print. A race
// in such a test can be repaired only in its successor in this tree, which gets no second run.
func runReleasedTests(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	out, err := try(t.Context(), dir, env, name, args...)
	if err != nil {
		t.Logf("the first run failed: %v", err)
		out, err = try(t.Context(), dir, env, name, args...)
	}
	if err != nil {
		t.Error(err)
	}
	return out
}

// try runs a command in a directory, with more environment variables. What it says about a failure
// is in the error.
func try(ctx context.Context, dir string, env []string, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	cmd.Env = append(append(cmd.Environ(), "GOWORK=off"), env...) // a release's source is below our go.work
	out, err := cmd.Output()
	if err != nil {
		said := ""
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
			said = string(exit.Stderr)
		}
		err = fmt.Errorf("%s %s: %w\n%s%s", filepath.Base(name), strings.Join(args, " "), err, out, said)
	}
	return string(out), err
}

var must = testcheck.Must
