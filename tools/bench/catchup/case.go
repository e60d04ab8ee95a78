package catchup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// Case is one measurement.
type Case struct {
	// Name is its name on the command line.
	Name string
	// Summary describes it in one line.
	Summary string
	// accounts is the default number of accounts, and smoke that of a smoke run.
	accounts, smoke int
	run             func(ctx context.Context, r *rig) error
}

// Cases returns all cases, in the best order for a reader.
func Cases() []Case {
	return []Case{
		{"one-percent", "beyond the log, 1 % of the accounts changed: bytes on the wire", 1_000_000, 5_000, onePercent},
		{"storm", "one voter and three non-voters come back at once under load", 1_000_000, 2_000, storm},
		{"storm-empty", "four members with empty disks come at once under load", 1_000_000, 2_000, stormEmpty},
		{"stall", "elections while the disk of a log stalls at full load", 10_000, 1_000, stall},
		{"snapshot", "what a snapshot costs writers and the disk", 10_000_000, 5_000, snapshot},
		{"restart", "seconds to serving and memory for each account after a restart", 10_000_000, 5_000, restart},
	}
}

// Options configure a run.
type Options struct {
	// Dir is a directory on the disk to measure. The run makes its files below it.
	Dir string
	// Accounts is the number of accounts in the state; 0 means the case's default.
	Accounts int
	// Smoke shortens all phases. Such a run shows that the harness works, and its figures mean
	// nothing.
	Smoke bool
	// Apart simulates separate machines. The members that catch up get only processor time that no
	// other process wants. With up to 2,000,000 accounts, new members of Ballast also get a disk in
	// memory.
	Apart bool
	// Keep keeps the members' directories, including logs.
	Keep bool
	// LogLevel is the log level of the members; empty means info.
	LogLevel string
	// Tell gets progress messages, one line at a time.
	Tell func(line string)
}

// ErrUnknownCase means that no case has this name.
var ErrUnknownCase = errors.New("there is no such case")

// Run runs a case. The report has all measurements, even if the case failed halfway.
func Run(ctx context.Context, name string, o Options) (*Report, error) {
	cases := Cases()
	i := slices.IndexFunc(cases, func(c Case) bool { return c.Name == name })
	if i < 0 {
		var names []string
		for _, c := range cases {
			names = append(names, c.Name)
		}
		return nil, fmt.Errorf("%w: %q, expected one of %s", ErrUnknownCase, name, strings.Join(names, ", "))
	}
	c := cases[i]
	switch {
	case o.Accounts > 0:
	case o.Smoke:
		o.Accounts = c.smoke
	default:
		o.Accounts = c.accounts
	}
	r := &rig{Options: o, report: &Report{Case: name, Accounts: o.Accounts, Smoke: o.Smoke}, began: time.Now()}
	err := r.run(name, func() error { return c.run(ctx, r) })
	r.report.Took = time.Since(r.began)
	return r.report, err
}

// run calls measure with a new directory, and cleans up after it.
func (r *rig) run(name string, measure func() error) (err error) {
	if r.dir, err = os.MkdirTemp(r.Dir, name+"-"); err != nil {
		return err
	}
	err = measure()
	if err != nil {
		r.tellLogs()
	}
	err = errors.Join(err, r.close())
	if r.Keep {
		r.tell("what the members left is in %s", r.dir)
		return err
	}
	return errors.Join(err, os.RemoveAll(r.dir))
}
