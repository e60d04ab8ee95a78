package failover

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/wait"
)

// Writes take their usual time again once usualPercent of those that begin within a window do. That
// is twice the time that this share took before the fault, and usualSlack.
const (
	usualPercent = 95
	usualSlack   = 20 * time.Millisecond
)

// SickOptions configure a measurement of leaders that stay sick.
type SickOptions struct {
	// Dir holds the clusters. Nothing in it is removed.
	Dir string
	// Program is another ballastd. Empty: that of the working tree.
	Program string
	// Etcd is the path of etcd. Empty: it is left out.
	Etcd string
	// Faults has names from Sicknesses. Empty: all.
	Faults []string
	// Limit is how long a cluster may take to recover.
	Limit time.Duration
	// Tell gets progress messages, one line at a time.
	Tell func(string)
}

// patient is a new cluster of three members.
type patient interface {
	// admit starts it in a directory. It returns its leader's process id, and the running writes.
	admit(ctx context.Context, dir string) (leader int, p *probe, err error)
	close() error
}

// RunSick gives each fault to the leader of a new cluster, and measures the time until writes take
// their usual time again. It must run in a new network namespace. If it fails halfway, it returns
// the rows that it has.
func RunSick(ctx context.Context, o SickOptions) (rows []workload.Row, err error) {
	if err := ownNetwork(ctx); err != nil {
		return nil, err
	}
	for _, s := range sicknesses() {
		if len(o.Faults) > 0 && !slices.Contains(o.Faults, s.name) {
			continue
		}
		row, err := o.measure(ctx, s, "ballast", &rig{Options: Options{Program: o.Program}})
		if err != nil {
			return rows, err
		}
		bar := float64(s.goal.Milliseconds())
		met := row.Unit == workload.UnitLatency && row.Value <= bar
		row.Bar, row.Met = &bar, &met
		rows = append(rows, row)
		if o.Etcd == "" {
			continue
		}
		if row, err = o.measure(ctx, s, "etcd", &etcd{program: o.Etcd}); err != nil {
			return rows, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (r *rig) admit(ctx context.Context, dir string) (int, *probe, error) {
	r.Dir = dir
	if err := r.form(ctx); err != nil {
		return 0, nil, err
	}
	leader, err := r.whole(ctx)
	if err != nil {
		return 0, nil, err
	}
	return leader.PID(), r.probe, nil
}

// measure returns the row of one fault in one system.
func (o SickOptions) measure(ctx context.Context, s sickness, system string, cluster patient) (row workload.Row, err error) {
	name := "sick/" + s.name + "/" + system
	dir := filepath.Join(o.Dir, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return row, err
	}
	defer func() { err = errors.Join(err, cluster.close()) }()
	leader, p, err := cluster.admit(ctx, dir)
	if err = errors.Join(err, wait.For(ctx, rest)); err != nil {
		return row, fmt.Errorf("%s: %w", name, err)
	}
	usual, err := p.usual()
	if err != nil {
		return row, fmt.Errorf("%s: %w", name, err)
	}
	o.Tell(fmt.Sprintf("%s: a write of up to %d ms counts as usual", name, usual.Milliseconds()))
	cure, err := s.begin(ctx, leader, dir)
	if err != nil {
		return row, fmt.Errorf("%s: %w", name, err)
	}
	defer func() { err = errors.Join(err, cure()) }()
	for began := time.Now(); time.Since(began) < o.Limit+window; {
		if err := wait.For(ctx, 200*time.Millisecond); err != nil {
			return row, err
		}
		if again, ok := p.usualAgain(began, usual); ok {
			return latency(name, again.Sub(began)), nil
		}
	}
	row = latency(name, o.Limit)
	row.Unit += " or more"
	return row, nil
}

// usual returns how long a write may take, by those so far.
func (p *probe) usual() (time.Duration, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var times []time.Duration
	for _, w := range p.writes {
		if w.err != nil {
			return 0, fmt.Errorf("a write failed before the fault: %w", w.err)
		}
		times = append(times, w.took())
	}
	if len(times) == 0 {
		return 0, errors.New("no write was answered before the fault")
	}
	slices.Sort(times)
	return 2*times[len(times)*usualPercent/100] + usualSlack, nil
}

// usualAgain returns the start of the first window after a moment in which writes took their usual
// time. Writes that have failed or still wait count as slow.
func (p *probe) usualAgain(moment time.Time, usual time.Duration) (time.Time, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var quick []time.Time
	for _, w := range p.writes {
		if w.err == nil && w.took() <= usual && !w.began.Before(moment) {
			quick = append(quick, w.began)
		}
	}
	slices.SortFunc(quick, time.Time.Compare)
	for _, from := range quick {
		over := p.starts[len(p.starts)-1].Sub(from) >= window
		if over && 100*inWindow(quick, from) >= usualPercent*inWindow(p.starts, from) {
			return from, true
		}
	}
	return time.Time{}, false
}

// inWindow counts the sorted times that are in the window which begins at from.
func inWindow(times []time.Time, from time.Time) int {
	first, _ := slices.BinarySearchFunc(times, from, time.Time.Compare)
	end, _ := slices.BinarySearchFunc(times, from.Add(window), time.Time.Compare)
	return end - first
}
