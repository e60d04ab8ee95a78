package catchup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// callTimeout limits each call of the load. It is the client's default.
const callTimeout = client.DefaultTimeout

// logLines is how many lines of each member's log are shown if a case fails, and logColumns how
// much of each line.
const logLines, logColumns = 8, 240

// rig is a running case: its clusters, one at a time, and its report.
type rig struct {
	Options
	dir    string
	report *Report
	began  time.Time
	// program is the members' ballastd; empty means one that is built with faults.
	program string
	// load is LoadCredits or LoadPrepaid; empty means a mix of credits, debits and transfers.
	load string

	clusters int // made so far
	cluster  *testcluster.Cluster
	client   *client.Client
	disks    []string // in memory, for members that run apart
}

// shape of a cluster.
type shape struct {
	voters, nonVoters int
	// idle members have a data directory and a process, but have not joined.
	idle int
	// allIDs leaves the memory for operation ids at its default, instead of idBudget.
	allIDs bool
}

func (r *rig) tell(format string, args ...any) {
	if r.Tell != nil {
		r.Tell(fmt.Sprintf("%6.1fs  ", time.Since(r.began).Seconds()) + fmt.Sprintf(format, args...))
	}
}

// scaled returns the length of a phase. In a smoke run it is a tenth, and at most two seconds.
func (r *rig) scaled(d time.Duration) time.Duration {
	if r.Smoke {
		return min(d/10, 2*time.Second)
	}
	return d
}

// idBudget limits operation ids, so that most of the state is accounts. It is enough for callers
// that retry for seconds.
const idBudget = 64 << 20

// seedAbove is the number of accounts above which they are made on one member, and the others get
// its snapshot. Two processors would be too slow to make them on six members.
const seedAbove = 2_000_000

// form replaces the last cluster with a new one, with a client and accounts.
func (r *rig) form(ctx context.Context, s shape) error {
	if err := r.close(); err != nil {
		return err
	}
	level := r.LogLevel
	if level == "" {
		level = "info"
	}
	r.clusters++
	options := testcluster.Options{
		Program: r.program, Tuned: !r.Smoke, Members: s.voters + s.nonVoters + s.idle, NonVoters: s.nonVoters, Idle: s.idle,
		Dir: filepath.Join(r.dir, fmt.Sprintf("cluster-%d", r.clusters)), Config: map[string]string{"log_level": level},
	}
	options.Env = childproc.Share(s.voters + s.nonVoters)
	seed := r.Accounts > seedAbove && s.voters+s.nonVoters > 1
	if seed {
		options.NonVoters, options.Idle = 0, options.Members-1
	}
	var err error
	if r.cluster, err = testcluster.New(ctx, options); err != nil {
		return err
	}
	if err := r.cluster.StartAll(); err != nil {
		return err
	}
	if err := r.cluster.Form(ctx); err != nil {
		return err
	}
	// The client must not learn the addresses of members that will be stopped.
	r.client, err = client.New(r.cluster.Endpoints()[:s.voters], client.WithTimeout(callTimeout))
	if err != nil {
		return err
	}
	if !s.allIDs {
		if err := r.set(ctx, smallIDs(idBudget)); err != nil {
			return err
		}
	}
	if err := r.prepare(ctx); err != nil || !seed {
		return err
	}
	return r.sow(ctx, s)
}

// prepare makes the accounts.
func (r *rig) prepare(ctx context.Context) error {
	prepare := workload.Prepare
	if r.load == LoadPrepaid {
		prepare = preparePrepaid
	}
	began := time.Now()
	if err := prepare(ctx, r.client, r.Accounts); err != nil {
		return err
	}
	took := time.Since(began)
	r.tell("%d accounts made in %.1f s: %.0f a second", r.Accounts, took.Seconds(), float64(r.Accounts)/took.Seconds())
	return nil
}

// sow copies the state of the first member to the other members of the shape, and joins them.
func (r *rig) sow(ctx context.Context, s shape) error {
	before, err := r.client.Operator().Settings(ctx)
	if err != nil {
		return err
	}
	fast := uint64(1 << 30)
	if err := errors.Join(r.shortLog(ctx), r.set(ctx, &ballastv1.Settings{TransferRate: &fast})); err != nil {
		return err
	}
	if err := r.snapshotNow(ctx); err != nil {
		return err
	}
	began := time.Now()
	for _, m := range r.cluster.Members[1 : s.voters+s.nonVoters] {
		if err := r.cluster.Join(ctx, m, m.Number <= s.voters); err != nil {
			return err
		}
		if _, err := r.applied(ctx, 5*time.Minute, m); err != nil {
			return err
		}
	}
	r.tell("the other members had the accounts after %v", time.Since(began))
	return r.set(ctx, before)
}

// close ends the cluster.
func (r *rig) close() error {
	var errs []error
	if r.client != nil {
		errs = append(errs, r.client.Close())
		r.client = nil
	}
	if r.cluster != nil {
		errs = append(errs, r.cluster.Close())
		r.cluster = nil
	}
	for _, disk := range r.disks {
		errs = append(errs, os.RemoveAll(disk))
	}
	r.disks = nil
	return errors.Join(errs...)
}

// tellLogs shows the end of each member's log.
func (r *rig) tellLogs() {
	if r.cluster == nil || r.Tell == nil {
		return
	}
	for line := range strings.Lines(r.cluster.Logs(logLines)) {
		line = strings.TrimRight(line, "\n")
		r.Tell(line[:min(len(line), logColumns)])
	}
}

// set changes replicated settings.
func (r *rig) set(ctx context.Context, s *ballastv1.Settings) error {
	_, err := r.client.Operator().SetSettings(ctx, s)
	return err
}

// smallIDs limits the memory for operation ids. The oldest ids are forgotten, and operations issued
// before them are refused.
func smallIDs(bytes uint64) *ballastv1.Settings {
	return &ballastv1.Settings{IdWindow: durationpb.New(time.Minute), IdBudgetBytes: &bytes}
}

// leader returns the leader.
func (r *rig) leader(ctx context.Context) (*testcluster.Member, error) {
	return r.cluster.WaitLeader(ctx)
}

// others returns all members except the given ones.
func (r *rig) others(not ...*testcluster.Member) (others []*testcluster.Member) {
	for _, m := range r.cluster.Members {
		excepted := false
		for _, n := range not {
			excepted = excepted || m == n
		}
		if !excepted {
			others = append(others, m)
		}
	}
	return others
}

// equal waits until all running members are equal, and returns how long that took.
func (r *rig) equal(ctx context.Context, within time.Duration) (time.Duration, error) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	err := r.cluster.WaitEqual(ctx)
	return time.Since(began), err
}

// applied waits until the members have applied everything that the leader had committed at the time
// of the call.
func (r *rig) applied(ctx context.Context, within time.Duration, members ...*testcluster.Member) (time.Duration, error) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	leader, err := r.leader(ctx)
	if err != nil {
		return 0, err
	}
	s, err := leader.Status(ctx)
	if err != nil {
		return 0, err
	}
	for _, m := range members {
		err := testcluster.Until(ctx, fmt.Sprintf("%s has applied %d", m.Name, s.CommitIndex), func(ctx context.Context) error {
			own, err := m.Status(ctx)
			if err == nil && own.AppliedIndex < s.CommitIndex {
				err = fmt.Errorf("it has applied %d", own.AppliedIndex)
			}
			return err
		})
		if err != nil {
			return 0, err
		}
	}
	return time.Since(began), nil
}
