package node

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/clusterpin"
	"github.com/ballastdb/ballast/internal/stopwatch"
	"github.com/ballastdb/ballast/internal/version"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/forming"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/metrics"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots/pull"
	"github.com/ballastdb/ballast/transport"
)

// process is what all parts share: who this member is, and how it ends. It needs no data directory,
// so a blank or paused member has one too.
type process struct {
	Options
	identity transport.Identity
	id       raft.ServerID
	security *access.Security
	gate     *gate.Gate
	metrics  *metrics.Metrics
	// calls measures the calls of callers, and diskReads the reads of history from the disk.
	calls, diskReads stopwatch.Meter
	// started is when this process started, by the host's clock.
	started time.Time
	// clusterClock is nil until raft runs.
	clusterClock atomic.Pointer[leader.Clock]
	// testClock is the start of the test clock of a cluster that this member forms, or 0.
	testClock atomic.Int64
	// starting answers callers until all parts have started.
	starting *grpcserver.Starting
	// reloads is what this run shares with the earlier and later runs of the process.
	reloads *reloads
	// undo stops what the parts have started.
	undo stack
	// failed gets the reasons to stop: a server ended by itself, the member was found corrupt or
	// refused, or its log must be cut. Its buffer is large enough for all of them.
	failed chan error
}

func newProcess(options Options) *process {
	options.Host = options.Host.withFaults(options.Logger).complete(newResolver(options))
	instruments := metrics.New()
	instruments.Panics = options.Panics
	return &process{
		Options: options, gate: &gate.Gate{}, metrics: instruments, started: time.Now(), reloads: &reloads{},
		security: access.NewSecurity(options.TLS, options.Logger.Named("access"), options.Panics),
		undo:     stack{logger: options.Logger}, failed: make(chan error, 10),
	}
}

// identify sets which member this is.
func (p *process) identify(id datadir.Identity) {
	p.identity, p.id = memberIdentity(id), serverID(id)
}

// fail makes the member stop.
func (p *process) fail(reason error) { p.failed <- reason }

// spawn runs a part's goroutine until the member stops. end names that step of the stop in the log.
func (p *process) spawn(end string, part func(context.Context)) {
	p.undo.pushClose(end, run(part))
}

// run runs a part in a goroutine. end stops it and waits.
func run(part func(context.Context)) (end func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { part(ctx) })
	return func() error {
		cancel()
		running.Wait()
		return nil
	}
}

// memberIdentity returns the identity in every message from the member with this data directory.
func memberIdentity(id datadir.Identity) transport.Identity {
	return transport.Identity{ClusterID: id.ClusterID, Incarnation: id.Incarnation, Epoch: id.RecoveryEpoch}
}

// serverID returns the member's raft id.
func serverID(id datadir.Identity) raft.ServerID { return transport.ServerID(id.Name, id.Incarnation) }

func (p *process) clusterID() string { return uuid.UUID(p.identity.ClusterID).String() }

// pin returns what callers name when they mean this member's cluster.
func (p *process) pin() clusterpin.Pin {
	return clusterpin.Pin{ClusterID: p.clusterID(), Epoch: p.identity.Epoch}
}

// self returns this member's entry for the roster.
func (p *process) self() roster.Member {
	return roster.Member{
		ID: string(p.id), MemberAddress: p.Config.MemberAddress, ClientAddress: p.Config.ClientAddress,
		OperatorAddress: p.Config.OperatorAddress, NewestVersion: fsm.SupportedVersion,
	}
}

// who returns this member's identity for its status.
func (p *process) who() status.Identity {
	return status.Identity{
		Self: p.self(), ClusterID: p.clusterID(), Epoch: p.identity.Epoch, Version: version.String(), PID: os.Getpid(),
		RedisAddress: p.Config.RedisAddress, RedisKeys: p.Config.RedisKeys.Text(),
	}
}

// joinRequest describes this member to a leader.
func (p *process) joinRequest() *raftv1.JoinRequest {
	self := p.self()
	return &raftv1.JoinRequest{
		ClusterId: p.clusterID(), Id: self.ID,
		MemberAddress: self.MemberAddress, ClientAddress: self.ClientAddress, OperatorAddress: self.OperatorAddress,
		Version: version.String(), NewestClusterVersion: self.NewestVersion, MemoryLimit: p.Host.MemoryLimit().Bytes,
	}
}

func (p *process) dialer() *forming.Dialer {
	options := []grpc.DialOption{grpc.WithTransportCredentials(p.security.AnyPeer()), grpc.WithNoProxy()}
	options = append(options, grpc.WithContextDialer(p.Host.dialMember))
	return &forming.Dialer{ClusterID: p.clusterID(), Options: options}
}

// callers returns a transport that is used only for calls, and to serve pages if there are any.
func (p *process) callers(pages transport.Pages) (*transport.Transport, error) {
	return transport.New(transport.Config{
		Identity: p.identity, LocalID: p.id, LocalAddress: raft.ServerAddress(p.Config.MemberAddress),
		Logger: p.Logger.Named("transport"), Stager: refusingStager{}, CurrentTerm: func() uint64 { return 0 },
		Dial: p.Host.dialMember, Credentials: p.security.Peer, Caller: p.security.Caller(), Pages: pages,
		LeaderTimeout: p.Config.HeartbeatTimeout,
	})
}

// refusingStager is the Stager of a transport that does not serve.
type refusingStager struct{}

// Stage implements transport.Stager.
func (refusingStager) Stage(context.Context, *raft.InstallSnapshotRequest, io.Reader, pull.Puller, func(pull.Progress)) ([]byte, error) {
	return nil, errors.New("this member is not up yet")
}

// joinClose closes a transport that was used only for calls.
func joinClose(err error, t *transport.Transport) error {
	t.StopCalls()
	return errors.Join(err, t.Close())
}
