// Package driver is what all benchmarks share: their flags, clusters, loads, rounds and report.
//
// A benchmark is a Command. It names its subjects, such as two builds of ballastd and Redis, and
// lets them take turns with Run.Alternate. Each Turn adds figures. The report has a table for each
// call of Alternate, with the median and the range of every figure over the rounds.
//
// Members are measured from outside: through their API, their logs, /proc and the sizes of their
// folders. So a benchmark also works with the ballastd of another version.
package driver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/childproc"
)

// Run is a running benchmark. Use it from one goroutine at a time.
type Run struct {
	// Dir is a folder on the disk to measure. It is removed at the end.
	Dir string
	// Out is the folder for results.
	Out string
	// Rounds is how many turns each subject has.
	Rounds int
	// Programs are the builds of ballastd to measure. There is at least one.
	Programs []Program
	// Smoke shortens pauses and phases. Such a run only shows that the benchmark works.
	Smoke bool
	// NoRatios is for tables whose subjects are not compared with each other.
	NoRatios bool

	keep     bool
	began    time.Time
	progress io.Writer
	report   *report
	cleanups []func() error
}

// Subject is one of the things that are compared: a column of the report.
type Subject struct {
	Name    string
	Measure func(context.Context, *Turn) error
}

// Turn is one subject in one round. It has its own Dir, and what it starts ends with it.
type Turn struct {
	Run
	// Subject is the subject's name, and Round counts from 1.
	Subject string
	Round   int

	table *table
}

// Add records a figure, whose name ends with its unit. The report compares the subjects by the
// first figure of a table.
func (t *Turn) Add(figure string, value float64) {
	t.table.add(figure, t.Subject, value)
	t.Tell("  %s: %s", figure, Number(value))
}

// EachProgram returns a subject for each ballastd.
func (r *Run) EachProgram(measure func(context.Context, *Turn, Program) error) (subjects []Subject) {
	for _, p := range r.Programs {
		subjects = append(subjects, Subject{p.Name, func(ctx context.Context, t *Turn) error { return measure(ctx, t, p) }})
	}
	return subjects
}

// Alternate makes a table of the report. The subjects take turns in the order A B B A, so that a
// machine that gets slower or faster favours none. A subject that fails loses its figures in this
// table and takes no more turns. The others go on, and the error is returned at the end.
func (r *Run) Alternate(ctx context.Context, title string, subjects ...Subject) error {
	results := r.report.begin(title, subjects)
	results.noRatios = r.NoRatios
	order := slices.Clone(subjects)
	var errs []error
	for round := 1; round <= r.Rounds; round++ {
		for _, s := range order {
			if ctx.Err() != nil || slices.Contains(results.Failed, s.Name) {
				continue
			}
			r.Tell("%s: round %d of %d, %s", title, round, r.Rounds, s.Name)
			t := &Turn{Run: *r, Subject: s.Name, Round: round, table: results}
			t.cleanups = nil
			if err := t.inFolder("turn-", func() error { return s.Measure(ctx, t) }); err != nil {
				r.Tell("%s failed: %v", s.Name, err)
				results.fail(s.Name)
				errs = append(errs, fmt.Errorf("%s, %s: %w", title, s.Name, err))
			}
		}
		slices.Reverse(order)
	}
	return errors.Join(append(errs, context.Cause(ctx))...)
}

// Table makes a table of the report whose columns are not subjects. Call add for each value of a
// cell, once in each round.
func (r *Run) Table(title string, columns ...string) (add func(row, column string, value float64)) {
	t := &table{Title: title, Subjects: columns, noRatios: true}
	r.report.Tables = append(r.report.Tables, t)
	return t.add
}

// Note adds a paragraph below the report's tables, unless the report already has that paragraph.
func (r *Run) Note(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(r.report.Notes, note) {
		r.report.Notes = append(r.report.Notes, note)
		r.Tell("%s", note)
	}
}

// Part calls work with a run that has its own Dir. What that run starts ends when work returns.
func (r *Run) Part(work func(*Run) error) error {
	part := *r
	part.cleanups = nil
	return part.inFolder("part-", func() error { return work(&part) })
}

// inFolder calls work with a new Dir below the present one, and cleans up after it.
func (r *Run) inFolder(prefix string, work func() error) (err error) {
	if r.Dir, err = r.NewFolder(prefix); err != nil {
		return err
	}
	err = work()
	if err != nil {
		r.tellLogs()
	}
	for _, cleanup := range slices.Backward(r.cleanups) {
		err = errors.Join(err, cleanup())
	}
	if r.keep {
		return err
	}
	return errors.Join(err, os.RemoveAll(r.Dir))
}

// NewFolder makes a folder in Dir. Servers that run as another user can enter it.
func (r *Run) NewFolder(prefix string) (string, error) {
	dir, err := os.MkdirTemp(r.Dir, prefix)
	if err != nil {
		return "", err
	}
	return dir, os.Chmod(dir, 0o755)
}

func (r *Run) tellLogs() {
	logs, _ := filepath.Glob(filepath.Join(r.Dir, "*", "*", "*.log")) // none if Dir is no valid pattern
	for _, log := range logs {
		r.Tell("%s ends with:\n%s", log, childproc.Tail(log))
	}
}

// Cleanup registers a function for the end of the run or turn. The last one is called first.
func (r *Run) Cleanup(cleanup func() error) { r.cleanups = append(r.cleanups, cleanup) }

// Tell prints a line of progress.
func (r *Run) Tell(format string, args ...any) {
	fmt.Fprintf(r.progress, "%6.1fs  %s\n", time.Since(r.began).Seconds(), fmt.Sprintf(format, args...))
}

// Scaled returns the length of a phase or pause. In a smoke run it is a twentieth.
func (r *Run) Scaled(d time.Duration) time.Duration {
	if r.Smoke {
		return d / 20
	}
	return d
}

// Save writes a file in Out.
func (r *Run) Save(name, content string) error {
	return os.WriteFile(filepath.Join(r.Out, name), []byte(content), 0o644)
}
