package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// Writes take their usual time again once usualPercent of those that begin within a window do. That
// is twice the time that this share took before the fault, and usualSlack.
const (
	usualPercent = 95
	usualSlack   = 20 * time.Millisecond
)

// patient starts three members. It returns its leader's process id, and the running writes.
type patient func(context.Context, *driver.Turn) (leader int, p *probe, err error)

// SickLeader returns the benchmark of leaders that stay sick.
func SickLeader() *cobra.Command {
	cmd := &cobra.Command{Use: "sick-leader [FAULT...]", Short: "Measure how long a sick leader slows writes down", Args: cobra.OnlyValidArgs}
	for _, s := range sicknesses() {
		cmd.ValidArgs = append(cmd.ValidArgs, s.name)
	}
	cmd.Long = "Gives a leader a fault that never ends, and measures the time until writes take their usual time again.\n" +
		"Start it with unshare -rn. It needs strace, nft, ip and ss.\n\nFaults: " + strings.Join(cmd.ValidArgs, ", ")
	other := etcdFlag(cmd)
	limit := cmd.Flags().Duration("limit", 15*time.Second, "how long a cluster may take to recover")
	distance := cmd.Flags().Duration("distance", 0, "the round trip to one follower of Ballast; a usual write may then take two more of these")
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, names []string) (err error) {
		if *distance != 0 && *other != "" {
			return errors.New("--distance does not work with etcd: leave out one of the two flags")
		}
		if err := errors.Join(driver.AtLeast("distance", *distance, 0), ownNetwork(ctx)); err != nil {
			return err
		}
		for _, s := range sicknesses() {
			if len(names) > 0 && !slices.Contains(names, s.name) {
				continue
			}
			subjects := r.EachProgram(func(ctx context.Context, t *driver.Turn, p driver.Program) error {
				return s.measure(ctx, t, ballast(p, *distance), *distance, *limit)
			})
			if *other != "" {
				measure := func(ctx context.Context, t *driver.Turn) error { return s.measure(ctx, t, sickEtcd(*other), 0, *limit) }
				subjects = append(subjects, driver.Subject{Name: "etcd", Measure: measure})
			}
			err = errors.Join(err, r.Alternate(ctx, s.name, subjects...))
		}
		return err
	})
}

func ballast(p driver.Program, distance time.Duration) patient {
	return func(ctx context.Context, t *driver.Turn) (int, *probe, error) {
		r, err := start(ctx, &t.Run, p, driver.Shape{Distance: distance, Faults: distance > 0, TLS: distance > 0})
		if err != nil {
			return 0, nil, err
		}
		leader, err := r.whole(ctx)
		if err != nil {
			return 0, nil, err
		}
		return leader.PID(), r.probe, nil
	}
}

func sickEtcd(program string) patient {
	return func(ctx context.Context, t *driver.Turn) (int, *probe, error) {
		e, err := startEtcd(&t.Run, program, driver.Certificate{})
		if err != nil {
			return 0, nil, err
		}
		leader, err := e.leader(ctx)
		if err != nil {
			return 0, nil, err
		}
		writes := startWrites(ctx, &t.Run, func(ctx context.Context, i int) error { return e.putBeside(ctx, leader, i) })
		return e.members[leader].PID(), writes, nil
	}
}

// measure gives the fault to the leader of a new cluster.
func (s sickness) measure(ctx context.Context, t *driver.Turn, admit patient, distance, limit time.Duration) error {
	leader, p, err := admit(ctx, t)
	if err := errors.Join(err, wait.For(ctx, rest)); err != nil {
		return err
	}
	usual, err := p.usual()
	if err != nil {
		return err
	}
	usual += 2 * distance // the successor needs the distant voter, and a write may wait for the one before
	t.Tell("a write of up to %d ms counts as usual", usual.Milliseconds())
	cure, err := s.begin(ctx, leader, t.Dir)
	if err != nil {
		return err
	}
	t.Cleanup(cure)
	took := limit
	for began := time.Now(); time.Since(began) < limit+window; {
		if err := wait.For(ctx, 200*time.Millisecond); err != nil {
			return err
		}
		if again, ok := p.usualAgain(began, usual); ok {
			took = again.Sub(began)
			break
		}
	}
	t.Add(fmt.Sprintf("writes take their usual time after, s (%g: not by then)", limit.Seconds()), took.Seconds())
	return nil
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
