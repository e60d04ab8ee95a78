package client_test

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/moneywire"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// virtualCluster is three fake members in virtual time, whose hosts can go silent.
type virtualCluster struct {
	t       *testing.T
	store   *fakeStore
	members []*virtualMember
	options []client.Option // for each client
	term    atomic.Uint64
	leader  atomic.Pointer[virtualMember]
	// oneWay delays all bytes, and perByte makes the links narrow. writeTakes delays the answer to
	// each write. Set them before calls.
	oneWay, perByte, writeTakes time.Duration
	// committed is the commit index that the members report.
	committed atomic.Uint64
	// voters is how many of the members vote, from the first. A client learns only those.
	voters atomic.Int32
	// probes counts the calls of Status at all members.
	probes atomic.Int64
	// balanced has the members to which the balancer's connections lead. The last one repeats.
	balanced []int
	dials    atomic.Int64
	// forgotten counts how often a NAT has forgotten all open connections.
	forgotten atomic.Int64
}

const balancer = "balancer:1"

type virtualMember struct {
	*fakeMember
	cluster  *virtualCluster
	name     string
	listener *bufconn.Listener
	kill     func()
	cargo    string // in each answer to GetOperation
	// silent stops the bytes between the member and its callers. frozen stops its heartbeats too.
	silent, frozen atomic.Bool
	writes, reads  atomic.Int64
	// outdated makes the member believe that the first member still leads in the first term.
	outdated atomic.Bool
	// clusterID and epoch are those of its status. Set them before calls.
	clusterID string
	epoch     uint64
}

// inVirtualTime runs a test with a cluster that its first member leads. It must not run in parallel
// with other tests, because the client's pool must not carry channels into or out of virtual time.
func inVirtualTime(t *testing.T, test func(*testing.T, *virtualCluster)) {
	t.Helper()
	emptyPools := func() {
		runtime.GC()
		runtime.GC()
	}
	emptyPools()
	defer emptyPools()
	synctest.Test(t, func(t *testing.T) {
		v := &virtualCluster{t: t, store: newFakeStore()}
		v.store.balances["alice"] = 0
		for i := range 3 {
			m := &virtualMember{cluster: v, name: fmt.Sprint("n", i), listener: bufconn.Listen(1 << 20)}
			m.fakeMember = &fakeMember{store: v.store, address: m.name + ":1"}
			m.play(m.write)
			server := grpc.NewServer(grpc.MaxConcurrentStreams(1024), grpc.StaticStreamWindowSize(4<<20), grpc.StaticConnWindowSize(4<<20))
			ballastv1.RegisterMoneyServiceServer(server, m)
			ballastv1.RegisterOperatorServiceServer(server, m)
			ballastv1.RegisterReportServiceServer(server, reporter{place: i})
			go server.Serve(m.listener) //nolint:errcheck // it ends with Stop
			m.kill = server.Stop
			t.Cleanup(m.kill)
			v.members = append(v.members, m)
		}
		v.elect(0)
		test(t, v)
	})
}

func (v *virtualCluster) elect(i int) {
	v.term.Add(1)
	v.leader.Store(v.members[i])
}

func (m *virtualMember) freeze() {
	m.silent.Store(true)
	m.frozen.Store(true)
}

// client returns a client with these endpoints, or with all. "alias-n0:1" leads to n0 too.
func (v *virtualCluster) client(endpoints ...string) *client.Client {
	if endpoints == nil {
		endpoints = []string{"n0:1", "n1:1", "n2:1"}
	}
	options := []client.Option{client.WithTimeout(time.Minute), client.WithDialOptions(grpc.WithContextDialer(v.dial))}
	c, err := client.New(endpoints, append(options, v.options...)...)
	if err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(func() { _ = c.Close() })
	return c
}

func (v *virtualCluster) dial(ctx context.Context, address string) (net.Conn, error) {
	m := v.members[(address[len(address)-3]-'0')%3]
	if address == balancer {
		m = v.members[v.balanced[min(int(v.dials.Add(1)), len(v.balanced))-1]]
	}
	far, err := m.listener.DialContext(ctx)
	if err != nil {
		return nil, err
	}
	own, near := net.Pipe()
	go m.carry(near, far)
	go m.carry(far, near)
	return own, nil
}

// behindFirewall lets a client reach only the balancer. Other connections are refused, or dropped.
func (v *virtualCluster) behindFirewall(drops bool) client.Option {
	return client.WithDialOptions(grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		if address == balancer {
			return v.dial(ctx, address)
		}
		if drops {
			<-ctx.Done()
		}
		return nil, net.ErrClosed
	}))
}

// carry passes bytes on after the link's delay, and not while the member is silent.
func (m *virtualMember) carry(from, to net.Conn) {
	type packet struct {
		data []byte
		due  time.Time
	}
	packets := make(chan packet, 1<<12)
	go func() {
		defer close(packets)
		for buffer := make([]byte, 1500); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			packets <- packet{append([]byte(nil), buffer[:n]...), time.Now().Add(m.cluster.oneWay)}
		}
	}()
	defer to.Close()
	ctx, forgotten := m.cluster.t.Context(), m.cluster.forgotten.Load()
	for p := range packets {
		_ = wait.For(ctx, max(time.Until(p.due), m.cluster.perByte*time.Duration(len(p.data))))
		for m.silent.Load() && ctx.Err() == nil {
			_ = wait.For(ctx, 10*time.Millisecond)
		}
		if m.cluster.forgotten.Load() == forgotten {
			_, _ = to.Write(p.data)
		}
	}
}

// notLeader returns the failure of a follower, or nil if the member leads or passes the call on.
func (m *virtualMember) notLeader(ctx context.Context) *ballastv1.Failure {
	leader := m.cluster.leader.Load()
	if leader == m || metadata.ValueFromIncomingContext(ctx, moneywire.ForwardHeader)[0] == leader.address {
		return nil
	}
	return &ballastv1.Failure{
		Outcome: ballastv1.Outcome_OUTCOME_NOT_DONE, Reason: ballastv1.Reason_REASON_NOT_LEADER,
		Leader: &ballastv1.LeaderHint{ClientAddress: leader.address},
	}
}

func (m *virtualMember) onlyAsLeader(ctx context.Context) error {
	if failure := m.notLeader(ctx); failure != nil {
		s, _ := status.New(codes.FailedPrecondition, "not the leader").WithDetails(failure)
		return s.Err()
	}
	return nil
}

func (m *virtualMember) write(e *exchange) error {
	if failure := m.notLeader(e.ctx); failure != nil {
		e.fail(codes.FailedPrecondition, failure)
		return nil
	}
	m.writes.Add(1)
	go func() {
		if wait.For(e.ctx, m.cluster.writeTakes) == nil && !m.cluster.leader.Load().frozen.Load() {
			e.serve()
		}
	}()
	return nil
}

func (m *virtualMember) GetAccounts(ctx context.Context, r *ballastv1.GetAccountsRequest) (*ballastv1.GetAccountsResponse, error) {
	if err := m.onlyAsLeader(ctx); err != nil && r.GetConsistency() != ballastv1.Consistency_CONSISTENCY_STALE {
		return nil, err
	}
	m.reads.Add(1)
	return m.fakeMember.GetAccounts(ctx, r)
}

func (m *virtualMember) GetOperation(ctx context.Context, _ *ballastv1.GetOperationRequest) (*ballastv1.GetOperationResponse, error) {
	if err := m.onlyAsLeader(ctx); err != nil {
		return nil, err
	}
	m.reads.Add(1)
	if err := m.beforeRead(ctx); err != nil {
		return nil, err
	}
	return &ballastv1.GetOperationResponse{Result: &ballastv1.Result{Account: m.cargo}}, nil
}

func (m *virtualMember) PromoteMember(ctx context.Context, _ *ballastv1.PromoteMemberRequest) (*ballastv1.PromoteMemberResponse, error) {
	return &ballastv1.PromoteMemberResponse{}, m.onlyAsLeader(ctx)
}

func (*virtualMember) ListLedgers(context.Context, *ballastv1.ListLedgersRequest) (*ballastv1.ListLedgersResponse, error) {
	return &ballastv1.ListLedgersResponse{}, nil
}

// Watch sends only heartbeats. Their index is the member's number.
func (m *virtualMember) Watch(r *ballastv1.WatchRequest, stream watchServer) error {
	for {
		if err := stream.Send(&ballastv1.WatchResponse{Index: uint64(m.name[1] - '0')}); err != nil {
			return err
		}
		if err := wait.For(stream.Context(), time.Duration(r.GetHeartbeat())); err != nil {
			return err
		}
	}
}

func (m *virtualMember) Status(context.Context, *ballastv1.StatusRequest) (*ballastv1.StatusResponse, error) {
	v := m.cluster
	v.probes.Add(1)
	leader := v.leader.Load()
	s := &ballastv1.StatusResponse{Name: m.name, Id: m.name, Term: v.term.Load(), Leader: leader.name, LastContact: durationpb.New(0)}
	s.CommitIndex, s.ClusterId, s.RecoveryEpoch = v.committed.Load(), m.clusterID, m.epoch
	if m.outdated.Load() {
		s.Term, s.Leader = 1, v.members[0].name
	}
	if leader.frozen.Load() {
		s.LastContact = durationpb.New(time.Hour)
	}
	for i, other := range v.members {
		s.Members = append(s.Members, &ballastv1.Member{Id: other.name, Name: other.name, ClientAddress: other.address})
		if i < int(v.voters.Load()) {
			s.Members[i].Role = ballastv1.Role_ROLE_VOTER
		}
	}
	return s, nil
}

// together runs n calls at once, and fails the test for each error.
func together(t *testing.T, n int, call func() error) {
	t.Helper()
	var calls sync.WaitGroup
	for range n {
		calls.Go(func() {
			if err := call(); err != nil {
				t.Error(err)
			}
		})
	}
	calls.Wait()
}
