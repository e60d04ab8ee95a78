package features

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const ledger = "usd"

// secret signs webhooks and the requests of the top-up worker.
var secret = "whsec_" + strings.Repeat("A", 43) + "="

// shop is one member with the data of one size. The rows change it in their order.
type shop struct {
	*benchmark
	*driver.Run
	program driver.Program
	cluster *driver.Cluster
	member  *driver.Member
	http    *http.Client
	// commandLine is the path of ballast.
	commandLine string
	checkout    driver.Checkout
	// The first accounts are the customers, who have all the usage.
	accounts, customers, usage int

	events    int             // ids that were given out
	ran       map[string]bool // the commands of rows
	callers   map[string]caller
	callerCPU atomic.Int64 // of commands that have ended, and of calls from this process
	// row ends with the present row, and so do the servers that it starts.
	row *driver.Run
	// worker is the process of a caller that runs before and after the row's work, or 0.
	worker int
}

func (b *benchmark) openShop(ctx context.Context, r *driver.Run, p driver.Program, accounts int) (_ *shop, err error) {
	s := &shop{
		benchmark: b, Run: r, program: p, accounts: accounts, customers: accounts / 20, usage: accounts / 4,
		ran: map[string]bool{}, callers: map[string]caller{},
	}
	if err := os.Mkdir(filepath.Join(r.Dir, "archive"), 0o755); err != nil {
		return nil, err
	}
	if s.checkout, err = b.libraries.Of(p); err != nil {
		return nil, err
	}
	if s.cluster, err = r.StartCluster(ctx, p, driver.Shape{Voters: 1, Doors: true}); err != nil {
		return nil, err
	}
	if s.commandLine, err = s.cluster.CommandLine(ctx); err != nil {
		return nil, err
	}
	s.member = s.cluster.Members[0]
	s.http = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: concurrency}}
	// A snapshot has its own row. An automatic one would count for whichever row is running.
	return s, errors.Join(s.cluster.Set(ctx, driver.NoSnapshots()), s.cluster.Apply(ctx, client.NewCreateLedger(ledger, "USD", 2)))
}

func account(i int) string { return driver.Accounts{Stripe: true}.ID(i) }

// newID returns an operation id like those of Stripe's events.
func (s *shop) newID() string {
	s.events++
	return driver.StripeID("evt_", 24, s.events)
}

// runRow ends what the row has started before it returns.
func (s *shop) runRow(ctx context.Context, r row) (c cost, err error) {
	err = s.Part(func(part *driver.Run) error {
		if r.data == ownCluster {
			if s, err = s.openShop(ctx, part, s.program, s.accounts); err != nil {
				return err
			}
		}
		s.row, s.worker = part, 0
		c, err = s.measure(ctx, r)
		return err
	})
	return c, err
}

func (s *shop) measure(ctx context.Context, r row) (c cost, err error) {
	work, err := r.prepare(ctx, s)
	if err != nil {
		return c, err
	}
	var workers []int
	if s.worker != 0 {
		workers = []int{s.worker}
	}
	var units int
	var worker driver.Cost
	s.callerCPU.Store(0)
	awaitProfile := s.startProfile(ctx, r)
	member, err := driver.CostOf(s.cluster.PIDs(), func() (err error) {
		worker, err = driver.CostOf(workers, func() (err error) {
			units, err = work(ctx)
			return err
		})
		if err == nil && r.data == makesData { // the member builds its index afterwards
			err = s.Settle(ctx, s.cluster.PIDs())
		}
		return err
	})
	each := func(cpu time.Duration) float64 { return cpu.Seconds() * 1e6 / float64(units) }
	c = cost{each(worker.CPU + time.Duration(s.callerCPU.Load())), each(member.CPU), float64(units) / worker.Took.Seconds()}
	return c, errors.Join(err, awaitProfile())
}

func (s *shop) startProfile(ctx context.Context, r row) (await func() error) {
	if !s.profile || s.accounts == s.benchmark.accounts || !s.selects(r) {
		return func() error { return nil }
	}
	name := regexp.MustCompile(`\W+`).ReplaceAllString(r.name(), "-") + ".pprof"
	saved := make(chan error, 1)
	go func() { saved <- s.SaveProfile(ctx, s.cluster, s.member, max(s.duration, time.Second), name) }()
	return func() error { return <-saved }
}

func (s *shop) env() []string {
	return []string{
		"BALLAST_ENDPOINTS=" + s.member.ClientAddress, "BALLAST_URL=http://" + s.member.HTTPAddress,
		"BALLAST_WEBHOOK_SECRET=" + secret, "BALLAST_PROCESSOR_SECRET=" + secret,
	}
}

// execute runs a program in Dir, discards its output, and counts its CPU time as the caller's.
func (s *shop) execute(ctx context.Context, program string, args ...string) error {
	var problem strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env, cmd.Stderr = s.Dir, append(os.Environ(), s.env()...), &problem
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, &problem)
	}
	s.countCPU(cmd.ProcessState)
	return nil
}

func (s *shop) countCPU(ended *os.ProcessState) {
	s.callerCPU.Add(int64(ended.UserTime() + ended.SystemTime()))
}

// ballast runs the command line. The words of line come before more.
func (s *shop) ballast(ctx context.Context, line string, more ...string) error {
	return s.execute(ctx, s.commandLine, append(strings.Fields("--timeout 10m "+line), more...)...)
}

// startWorker starts a command that runs until it is stopped, or until the row ends.
func (s *shop) startWorker(line string) (*childproc.Process, error) {
	p, err := childproc.Start(childproc.Spec{
		Path: s.commandLine, Args: strings.Fields(line), Env: append(os.Environ(), s.env()...), Dir: s.Dir, LogFile: s.workerLog(),
	})
	if err == nil {
		s.row.Cleanup(func() error {
			p.Stop(time.Minute)
			return nil
		})
	}
	return p, err
}

func (s *shop) workerLog() string { return filepath.Join(s.Dir, "workers.log") }

// await waits until done reports true, and fails if the worker ends before that.
func (s *shop) await(ctx context.Context, p *childproc.Process, done func() bool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, driver.Patience)
	defer cancel()
	for err == nil && !done() {
		select {
		case <-p.Exited():
			return fmt.Errorf("the worker has ended: %s", childproc.Tail(s.workerLog()))
		default:
			err = wait.For(ctx, 20*time.Millisecond)
		}
	}
	return err
}

// runWorkerUntil runs a command until done reports true, and counts its CPU time as the caller's.
func (s *shop) runWorkerUntil(ctx context.Context, line string, done func() bool) error {
	p, err := s.startWorker(line)
	if err != nil {
		return err
	}
	err = s.await(ctx, p, done)
	p.Stop(time.Minute)
	s.countCPU(p.State())
	return err
}
