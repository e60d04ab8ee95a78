package failover

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/testing/testbalancer"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const failoverHelp = `Takes one of three members away. Each kind of caller then begins one write, and the table has the
time from the fault to its answer. The callers are at their worst: their first address is the lost
member's, and they have just used it. HTTP and Redis go to a follower that stays. All connections
have TLS, and Ballast's callers have a token.

A caller such as go-nginx, python-haproxy or typescript-tcp reaches only a load balancer, which
sends its write to the lost member. These callers run only if --callers names them.

A write that etcd has passed to a lost leader is never answered. So etcd gets a write every 5 ms at
its healthy members, and the first answer counts.

To unplug members, it needs nft, ip and ss, and must be started with unshare -rn.

Faults: `

// failover has the flags of the benchmark, and its clusters.
type failover struct {
	kinds     []string
	libraries driver.Libraries
	tools     callerTools
	rig       *rig
	etcd      *etcd // may be nil
}

// Command returns the benchmark of lost members.
func Command() *cobra.Command {
	var f failover
	cmd := &cobra.Command{Use: "failover [FAULT...]", Short: "Measure how long each kind of caller waits when a member is lost"}
	for _, o := range outages() {
		cmd.ValidArgs = append(cmd.ValidArgs, o.name)
	}
	cmd.Args, cmd.Long = cobra.OnlyValidArgs, failoverHelp+strings.Join(cmd.ValidArgs, ", ")
	var known, direct []string
	for _, kind := range callerKinds() {
		known = append(known, kind.name)
		if !strings.Contains(kind.name, "-") {
			direct = append(direct, kind.name)
		}
	}
	cmd.Flags().StringSliceVar(&f.kinds, "callers", direct, "the `kinds` of callers")
	cmd.Flags().StringVar(&f.tools.ballast, "ballast", "bin/ballast", "the `path` of the command line")
	f.libraries.Flags(cmd)
	etcdProgram := etcdFlag(cmd)
	return driver.Command(cmd, 9, func(ctx context.Context, r *driver.Run, names []string) (err error) {
		if err := errors.Join(driver.Among("callers", f.kinds, known...), f.libraries.Check(r)); err != nil {
			return err
		}
		chosen := slices.DeleteFunc(outages(), func(o outage) bool { return len(names) > 0 && !slices.Contains(names, o.name) })
		unplugs := slices.ContainsFunc(chosen, func(o outage) bool { return o.unplugs })
		if err := ownNetwork(ctx); err != nil && unplugs { // the other faults work in any network
			return err
		}
		if *etcdProgram != "" {
			certificate, err := driver.NewCertificate(r.Dir)
			if err != nil {
				return err
			}
			if f.etcd, err = startEtcd(r, *etcdProgram, certificate); err != nil {
				return err
			}
		}
		for _, p := range r.Programs {
			err = errors.Join(err, f.tabulate(ctx, r, p, chosen))
		}
		return err
	})
}

// tabulate makes the table of one program, with a column for each outage.
func (f *failover) tabulate(ctx context.Context, r *driver.Run, p driver.Program, chosen []outage) (err error) {
	if f.tools.checkout, err = f.libraries.Of(p); err != nil {
		return err
	}
	f.tools.goProgram = sync.OnceValues(func() (string, error) { return f.tools.checkout.BuildGo(ctx, r, goCaller) })
	if f.rig, err = start(ctx, r, p, driver.Shape{Doors: true, TLS: true, SharedHosts: testbalancer.SharedHosts()}); err != nil {
		return err
	}
	f.tools.access = f.rig.cluster.Access
	var columns []driver.Subject
	for _, o := range chosen {
		measure := func(ctx context.Context, t *driver.Turn) error { return f.measure(ctx, t, o) }
		columns = append(columns, driver.Subject{Name: strings.ReplaceAll(o.name, "-", " "), Measure: measure})
	}
	r.NoRatios = true
	if err := r.Alternate(ctx, p.Name+": ms until a write is answered", columns...); err != nil {
		return err
	}
	return errors.Join(f.rig.settle(ctx, r), f.rig.cluster.StopAll(ctx))
}

// timing is the time from a fault until a caller had its answer.
type timing struct {
	caller string
	took   time.Duration
}

func (f *failover) measure(ctx context.Context, t *driver.Turn, o outage) error {
	ctx, cancel := context.WithTimeout(ctx, 2*patience)
	defer cancel()
	timings, election, err := f.timeBallast(ctx, t, o)
	if err != nil {
		return err
	}
	for _, each := range timings {
		t.Add(each.caller, driver.Milliseconds(each.took))
	}
	if f.etcd != nil {
		took, err := f.timeEtcd(ctx, t, o)
		if err != nil {
			return fmt.Errorf("etcd: %w", err)
		}
		t.Add("etcd, at its healthy members", driver.Milliseconds(took))
	}
	if !o.follower {
		t.Add("the election", driver.Milliseconds(election))
		for _, each := range timings {
			t.Add("after the election: "+each.caller, driver.Milliseconds(each.took-election))
		}
	}
	return nil
}

// timeBallast returns the callers' times, and the time until a member had won the election.
func (f *failover) timeBallast(ctx context.Context, t *driver.Turn, o outage) (timings []timing, election time.Duration, err error) {
	leader, err := f.rig.whole(ctx)
	if err != nil {
		return nil, 0, err
	}
	followers := f.rig.cluster.Others(leader)
	rand.Shuffle(2, func(i, j int) { followers[i], followers[j] = followers[j], followers[i] })
	members := []*driver.Member{leader, followers[0], followers[1]}
	if o.follower {
		members[0], members[1] = members[1], members[0]
	}
	writes, timings, err := f.connect(ctx, t, members)
	if err != nil {
		return nil, 0, err
	}
	won := watchLogs("election won", members[1].LogPath(), members[2].LogPath())
	if now, err := f.rig.cluster.WaitLeader(ctx); err == nil && now != leader {
		t.Tell("the leader has changed before the fault, so this turn begins again")
		return f.timeBallast(ctx, t, o)
	}
	err = o.during(ctx, members[0], func(began time.Time) error {
		group, ctx := errgroup.WithContext(ctx)
		for i, write := range writes {
			group.Go(func() error {
				if err := write(ctx); err != nil {
					return fmt.Errorf("%s: %w", timings[i].caller, err)
				}
				timings[i].took = time.Since(began)
				return nil
			})
		}
		var err error
		if !o.follower {
			err = won(ctx)
			election = time.Since(began)
		}
		return errors.Join(group.Wait(), err)
	})
	f.rig.others += len(writes)
	return timings, election, err
}

// connect makes a caller of each chosen kind, which writes once. It returns an empty timing for
// each.
func (f *failover) connect(ctx context.Context, t *driver.Turn, members []*driver.Member) (writes []credit, timings []timing, _ error) {
	for _, kind := range callerKinds() {
		if !slices.Contains(f.kinds, kind.name) {
			continue
		}
		write, err := kind.connect(ctx, &t.Run, f.tools, members)
		if err == nil {
			err = write(ctx)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("%s, before the fault: %w", kind.title, err)
		}
		f.rig.others++
		writes, timings = append(writes, write), append(timings, timing{caller: kind.title})
	}
	return writes, timings, nil
}

func (f *failover) timeEtcd(ctx context.Context, t *driver.Turn, o outage) (took time.Duration, err error) {
	lost, err := f.etcd.leader(ctx)
	if err != nil {
		return 0, err
	}
	if o.follower {
		lost = (lost + 1) % 3
	}
	err = o.during(ctx, f.etcd.members[lost], func(began time.Time) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel() // ends the writes that are never answered
		writes := startWrites(ctx, &t.Run, func(_ context.Context, i int) error { return f.etcd.putBeside(ctx, lost, i) })
		defer writes.stop()
		answered, err := writes.firstAfter(ctx, began)
		took = answered.Sub(began)
		return err
	})
	return took, err
}

// watchLogs returns a function that waits until a text is added to one of the logs.
func watchLogs(text string, paths ...string) func(context.Context) error {
	count := func() (n int) {
		for _, path := range paths {
			log, _ := os.ReadFile(path) // if it cannot be read, the wait fails
			n += bytes.Count(log, []byte(text))
		}
		return n
	}
	before := count()
	return func(ctx context.Context) error {
		for count() == before {
			if err := wait.For(ctx, probeEvery); err != nil {
				return fmt.Errorf("no member has logged %q: %w", text, err)
			}
		}
		return nil
	}
}
