package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Patience limits each wait for a server. Only one that is stuck takes this long.
const Patience = 20 * time.Minute

// Member is a member of a Cluster.
type Member = testcluster.Member

// Shape describes a cluster.
type Shape struct {
	// Voters and NonVoters form it. Spares are more members, which do not run yet.
	Voters, NonVoters, Spares int
	// Sharing is how many members share the processors. Default: the voters and non-voters.
	Sharing int
	// Faults says that the benchmark injects faults, and Doors that it uses HTTP or Redis clients.
	Faults, Doors bool
	// TLS secures every connection, as in production.
	TLS bool
	// SharedHosts are more names in every member's certificate.
	SharedHosts []string
	// Distance is the round trip between the last voter and the others. It needs Faults.
	Distance time.Duration
	// Clock starts a test clock at this time.
	Clock time.Time
	// Timeout limits a call. Default: Patience, so that slow answers are measured and do not fail.
	Timeout time.Duration
}

// Cluster is a cluster of ballastd processes with default settings, and its client.
type Cluster struct {
	*testcluster.Cluster
	// Client is an operator's.
	Client *client.Client
	// Access is for the callers that are measured. With TLS, it has a writer's token that is
	// limited to the ledger of workloads.
	Access Access

	operator Access
	options  []client.Option
	built    bool // ballastd was built from this tree
}

// StartCluster forms a cluster. It ends with the run or turn.
func (r *Run) StartCluster(ctx context.Context, p Program, s Shape) (*Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	path, err := p.locate(s.Faults)
	if err != nil {
		return nil, err
	}
	dir, err := r.NewFolder("ballast-")
	if err != nil {
		return nil, err
	}
	joined := s.Voters + s.NonVoters
	c := &Cluster{built: path == "", options: []client.Option{client.WithTimeout(cmp.Or(s.Timeout, Patience))}}
	c.Cluster, err = testcluster.New(ctx, testcluster.Options{
		Dir: dir, Program: path, Tuned: !r.Smoke, Members: joined + s.Spares, NonVoters: s.NonVoters, Idle: s.Spares,
		HTTP: s.Doors, Redis: s.Doors, Clock: s.Clock, TLS: s.TLS, SharedHosts: s.SharedHosts,
		Config: map[string]string{"log_level": "info"}, Env: childproc.Share(cmp.Or(s.Sharing, joined)),
	})
	if err != nil {
		return nil, err
	}
	r.Cleanup(func() error { return errors.Join(c.disconnect(), c.Close()) })
	if s.Distance > 0 {
		if err := c.moveAway(c.Members[s.Voters-1], s.Distance); err != nil {
			return nil, err
		}
	}
	for _, m := range c.Members[:joined] {
		if err := m.Start(); err != nil {
			return nil, err
		}
	}
	if err := c.Form(ctx); err != nil {
		return nil, err
	}
	if s.TLS {
		return c, c.connectWithTLS(ctx, c.Members[:s.Voters]...)
	}
	return c, c.Connect(c.Members[:s.Voters]...)
}

// CommandLine returns the path of the ballast that lies beside the cluster's ballastd. If that
// ballastd was built from this tree, CommandLine builds ballast too.
func (c *Cluster) CommandLine(ctx context.Context) (string, error) {
	path := filepath.Join(filepath.Dir(c.Binary()), "ballast")
	if c.built {
		return path, testbuild.Program(ctx, path, "ballast")
	}
	return exec.LookPath(path)
}

// moveAway lengthens the round trips between a member and the others.
func (c *Cluster) moveAway(far *Member, roundTrip time.Duration) (err error) {
	var near []string
	for _, m := range c.Others(far) {
		near = append(near, m.MemberAddress, m.ClientAddress)
		err = errors.Join(err, m.SetFaults(faults.Faults{RoundTrip: roundTrip, Distant: []string{far.MemberAddress, far.ClientAddress}}))
	}
	return errors.Join(err, far.SetFaults(faults.Faults{RoundTrip: roundTrip, Distant: near}))
}

// Connect replaces Client with one that knows only these members.
func (c *Cluster) Connect(members ...*Member) (err error) {
	if err := c.disconnect(); err != nil {
		return err
	}
	c.Client, err = client.New(Endpoints(members), append(c.options, client.WithoutChargesDir())...)
	return err
}

// NewCaller returns a client with the cluster's Access. It ends with the run or turn.
func (r *Run) NewCaller(c *Cluster) (*client.Client, error) {
	caller, err := client.New(Endpoints(c.Running()), append(c.Access.Options(), client.WithTimeout(Patience), client.WithoutChargesDir())...)
	if err == nil {
		r.Cleanup(caller.Close)
	}
	return caller, err
}

// Endpoints returns the addresses at which the Go library reaches some members.
func Endpoints(members []*Member) (addresses []string) {
	for _, m := range members {
		addresses = append(addresses, m.ClientAddress)
	}
	return addresses
}

func (c *Cluster) disconnect() error {
	if c.Client == nil {
		return nil
	}
	return c.Client.Close()
}

// Others returns all members but the given ones.
func (c *Cluster) Others(not ...*Member) []*Member {
	return slices.DeleteFunc(slices.Clone(c.Members), func(m *Member) bool { return slices.Contains(not, m) })
}

// Running returns the members that run.
func (c *Cluster) Running() []*Member {
	return slices.DeleteFunc(slices.Clone(c.Members), func(m *Member) bool { return !m.Running() })
}

// PIDs returns the process ids of the members that run.
func (c *Cluster) PIDs() (pids []int) {
	for _, m := range c.Running() {
		pids = append(pids, m.PID())
	}
	return pids
}

// Leader waits for a leader, and returns it with its status.
func (c *Cluster) Leader(ctx context.Context) (*Member, *ballastv1.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	leader, err := c.WaitLeader(ctx)
	if err != nil {
		return nil, nil, err
	}
	status, err := leader.Status(ctx)
	return leader, status, err
}

// Set changes replicated settings.
func (c *Cluster) Set(ctx context.Context, changes ...*ballastv1.Settings) error {
	for _, change := range changes {
		if _, err := c.Client.Operator().SetSettings(ctx, change); err != nil {
			return err
		}
	}
	return nil
}

// FewIDs limits the memory for operation ids to 64 MiB, so that most of a large state is accounts.
func FewIDs() *ballastv1.Settings {
	return &ballastv1.Settings{IdWindow: durationpb.New(time.Minute), IdBudgetBytes: new(uint64(64 << 20))}
}

// NoSnapshots makes members take a snapshot only when they are asked to.
func NoSnapshots() *ballastv1.Settings {
	return &ballastv1.Settings{SnapshotMinLogBytes: new(uint64(1 << 39)), SnapshotMaxLogBytes: new(uint64(1 << 40))}
}

// Add starts members that have empty disks, and joins them as non-voters.
func (c *Cluster) Add(ctx context.Context, members ...*Member) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for _, m := range members {
		if err := m.Start(); err != nil {
			return err
		}
		if err := c.Join(ctx, m, false); err != nil {
			return err
		}
	}
	return nil
}

// Remove removes those of the members that run, kills them and empties their disks.
func (c *Cluster) Remove(ctx context.Context, members ...*Member) error {
	for _, m := range members {
		if !m.Running() {
			continue
		}
		m.ExpectRemoval()
		if _, err := c.Client.Operator().RemoveMember(ctx, m.Name, true); err != nil {
			return err
		}
		if err := errors.Join(m.Kill(), SetAside(m.DataDir()), m.Wipe(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// Await waits until the status of each member meets a condition.
func Await(ctx context.Context, what string, holds func(*ballastv1.StatusResponse) bool, members ...*Member) error {
	const look = 100 * time.Millisecond // more questions would show in a member's processor time
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for _, m := range members {
		for {
			status, err := m.Status(ctx)
			if err == nil && holds(status) {
				break
			}
			if !m.Running() {
				return fmt.Errorf("%s has ended before it %s", m.Name, what)
			}
			if ended := wait.For(ctx, look); ended != nil {
				return fmt.Errorf("waited in vain until %s %s: %w", m.Name, what, errors.Join(ended, err))
			}
		}
	}
	return nil
}

// CaughtUp waits until the members have applied all that is committed at the time of the call.
func (c *Cluster) CaughtUp(ctx context.Context, members ...*Member) error {
	_, now, err := c.Leader(ctx)
	if err != nil {
		return err
	}
	return Await(ctx, "has caught up", func(s *ballastv1.StatusResponse) bool { return s.AppliedIndex >= now.CommitIndex }, members...)
}

// Equal waits until all members that run have the same state, and fails if their digests differ.
func (c *Cluster) Equal(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	return c.WaitEqual(ctx)
}

// Snapshot asks for a snapshot, and waits until the members have it.
func (c *Cluster) Snapshot(ctx context.Context, members ...*Member) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	// The leader waits only for a majority, and a member that is still writing would skip the new
	// snapshot.
	ready := func(s *ballastv1.StatusResponse) bool { return s.GetSnapshotWriting() == nil }
	if err := Await(ctx, "has finished its snapshot", ready, members...); err != nil {
		return err
	}
	leader, now, err := c.Leader(ctx)
	if err != nil {
		return err
	}
	if _, err := leader.Operator().TakeSnapshot(ctx, &ballastv1.TakeSnapshotRequest{}); err != nil {
		return err
	}
	taken := func(s *ballastv1.StatusResponse) bool { return s.GetSnapshot().GetIndex() >= now.CommitIndex }
	return Await(ctx, "has the snapshot", taken, members...)
}

// TrimLog makes the members delete their log up to their newest snapshot, once. Whoever is further
// behind has to fetch that snapshot.
func (c *Cluster) TrimLog(ctx context.Context, members ...*Member) error {
	before, err := c.Client.Operator().Settings(ctx)
	if err != nil {
		return err
	}
	_, now, err := c.Leader(ctx)
	if err != nil {
		return err
	}
	little := &ballastv1.Settings{LogRetentionBytes: new(uint64(1 << 20)), LogRetentionTime: durationpb.New(time.Second)}
	if err := c.Set(ctx, little); err != nil {
		return err
	}
	trimmed := func(s *ballastv1.StatusResponse) bool {
		return s.GetLog().GetFirstIndex() >= now.GetSnapshot().GetIndex()
	}
	if err := Await(ctx, "has trimmed its log", trimmed, members...); err != nil {
		return err
	}
	return c.Set(ctx, &ballastv1.Settings{LogRetentionBytes: before.LogRetentionBytes, LogRetentionTime: before.LogRetentionTime})
}
