package transport

import (
	"bytes"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// longAbsence is enough for raft's pause after a failure to reach its 10 s.
const longAbsence = 5 * time.Minute

// restartable is a voter in virtual time whose log outlives its process.
type restartable struct {
	*member
	name      string
	log       *raft.InmemStore
	snapshots *raft.InmemSnapshotStore
	raft      *Raft
	full      atomic.Bool
}

func (r *restartable) start(t *testing.T, in *network, timeout time.Duration) {
	t.Helper()
	var running atomic.Pointer[raft.Raft]
	r.member = in.startMember(t, r.name, func(c *Config) {
		c.Timeouts = Timeouts{} // as in production
		c.Servers = func() []raft.Server { return running.Load().GetConfiguration().Configuration().Servers }
		c.GetLog = r.log.GetLog
		c.LastIndex = func() uint64 { return running.Load().LastIndex() }
		c.Room = func() error {
			if r.full.Load() {
				return errors.New("the disk is full")
			}
			return nil
		}
	})
	config := raftConfig(r.id, timeout)
	config.CommitTimeout = 100 * time.Millisecond
	started, err := raft.NewRaft(config, &counter{}, r.log, r.log, r.snapshots, r.member)
	if err != nil {
		t.Fatal(err)
	}
	running.Store(started)
	r.raft = r.Wrap(started)
	t.Cleanup(r.stop)
}

func (r *restartable) stop() {
	r.StopCalls()
	_ = r.raft.Shutdown().Error()
	r.member.stop()
}

func (r *restartable) write(t *testing.T, entries int) {
	t.Helper()
	for range entries {
		if err := r.raft.Apply(make([]byte, 8), patience).Error(); err != nil {
			t.Fatal(err)
		}
	}
}

// startRestartable starts three voters. The followers' timers never start an election.
func startRestartable(t *testing.T, in *network) (leader, follower *restartable) {
	t.Helper()
	var voters []*restartable
	var servers []raft.Server
	for i, timeout := range []time.Duration{time.Second, time.Hour, time.Hour} {
		r := &restartable{name: string(rune('a' + i)), log: raft.NewInmemStore(), snapshots: raft.NewInmemSnapshotStore()}
		r.start(t, in, timeout)
		voters = append(voters, r)
		servers = append(servers, raft.Server{ID: r.id, Address: r.address})
	}
	leader = voters[0]
	if err := leader.raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error(); err != nil {
		t.Fatal(err)
	}
	<-leader.raft.LeaderCh()
	leader.write(t, 1)
	return leader, voters[2]
}

// TestAMemberThatReturnsGetsTheLogAtOnce: raft alone would pause for 10 s between its tries. Each
// member is away several times, so that it cannot return at the end of a pause by chance.
//
// Guard "retry".
func TestAMemberThatReturnsGetsTheLogAtOnce(t *testing.T) {
	for name, c := range map[string]struct{ fullDisk, snapshot bool }{
		"stopped": {}, "full disk": {fullDisk: true}, "needs a snapshot": {snapshot: true},
	} {
		t.Run(name, inOwnTime(func(t *testing.T, in *network) {
			leader, away := startRestartable(t, in)
			for i := range time.Duration(3) {
				away.full.Store(c.fullDisk)
				if !c.fullDisk {
					away.stop()
				}
				leader.write(t, 10)
				if c.snapshot {
					if err := leader.raft.Snapshot().Error(); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(longAbsence + i*7*time.Second)
				away.full.Store(false)
				if !c.fullDisk {
					away.start(t, in, time.Hour)
				}
				time.Sleep(time.Second)
				if has, want := away.raft.LastIndex(), leader.raft.LastIndex(); has != want {
					t.Fatalf("a second after its return, the member has %d of %d entries", has, want)
				}
			}
		}))
	}
}

// TestTransfersToAnAbsentMemberLeaveTheLeaderWritable: the second transfer waits for raft's
// goroutine for that member, and raft refuses writes meanwhile.
//
// Guard "retry-beside-transfer".
func TestTransfersToAnAbsentMemberLeaveTheLeaderWritable(t *testing.T) {
	inOwnTime(func(t *testing.T, in *network) {
		leader, away := startRestartable(t, in)
		away.stop()
		leader.write(t, 1)
		time.Sleep(longAbsence)
		for range 2 {
			if leader.raft.LeadershipTransferToServer(away.id, away.address).Error() == nil {
				t.Fatal("the lead went to a member that does not run")
			}
			time.Sleep(time.Millisecond) // until raft has ended the transfer
		}
		time.Sleep(longAbsence)
		leader.write(t, 1)
	})(t)
}

// closingReader is a snapshot that notes its closing.
type closingReader struct {
	*bytes.Reader
	closed atomic.Bool
}

func (r *closingReader) Close() error {
	r.closed.Store(true)
	return nil
}

// TestRetriesEnd: raft's goroutine for a member notices nothing while it waits for the transport.
func TestRetriesEnd(t *testing.T) {
	type view struct {
		servers atomic.Pointer[[]raft.Server]
		leads   atomic.Bool
	}
	for name, end := range map[string]func(a *member, v *view, absent raft.Server){
		"removal":       func(_ *member, v *view, _ raft.Server) { v.servers.Store(&[]raft.Server{}) },
		"new address":   func(_ *member, v *view, s raft.Server) { v.servers.Store(&[]raft.Server{{ID: s.ID, Address: "c:1"}}) },
		"stepping down": func(_ *member, v *view, _ raft.Server) { v.leads.Store(false) },
		"shutdown":      func(a *member, _ *view, _ raft.Server) { a.StopCalls() },
	} {
		t.Run(name, inOwnTime(func(t *testing.T, in *network) {
			b := in.startMember(t, "b", nil)
			b.stop()
			absent, v := raft.Server{ID: b.id, Address: b.address}, &view{}
			v.servers.Store(&[]raft.Server{absent})
			v.leads.Store(true)
			a := in.startMember(t, "a", func(c *Config) {
				c.Servers = func() []raft.Server { return *v.servers.Load() }
				c.Leading = func(uint64) bool { return v.leads.Load() }
			})
			ended, snapshot := make(chan error, 2), &closingReader{Reader: bytes.NewReader([]byte{1})}
			go func() { ended <- a.AppendEntries(b.id, b.address, appendOf(a, 1, 1, 1), &raft.AppendEntriesResponse{}) }()
			go func() {
				ended <- a.InstallSnapshot(b.id, b.address, installOf(a, 3, 1), &raft.InstallSnapshotResponse{}, snapshot)
			}()
			time.Sleep(longAbsence)
			if len(ended) > 0 {
				t.Fatalf("a call has not waited for the member: %v", <-ended)
			}
			if !snapshot.closed.Load() {
				t.Error("the snapshot stays open while the member is away")
			}
			end(a, v, absent)
			began := time.Now()
			for range 2 {
				if <-ended == nil {
					t.Error("a call has succeeded")
				}
			}
			if took := time.Since(began); took > termCheck {
				t.Errorf("the calls ended after %v", took)
			}
		}))
	}
}
