// Package raftalone is raft alone, to compare Ballast with. It runs three members of the raft
// library over its own TCP transport on loopback. They use our log store, with every write on disk,
// and a state machine that only counts. There is no accounting, no gRPC and no client connection.
//
// It has an advantage over a cluster of processes: the members share one process, so nothing is
// scheduled or copied between three. The gap between its speed and Ballast's is the cost of
// everything above raft.
package raftalone

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/logstore"
)

const (
	members = 3
	// maxAppendEntries, timeouts and batching are the same as in a Ballast member.
	maxAppendEntries = 64
	timeout          = 500 * time.Millisecond
	commitTimeout    = 50 * time.Millisecond
	// never is a number of log entries that is never reached, so that no snapshots are taken.
	never = 1 << 62

	electionTimeout = 20 * time.Second
)

// Cluster is a cluster of three such members. It is a workload.Target.
type Cluster struct {
	members []*member
	packer  *packer
}

type member struct {
	raft      *raft.Raft
	machine   raft.FSM
	store     *logstore.Store
	transport *raft.NetworkTransport
}

// Open starts the members with directories below dir, and waits until there is a leader.
func Open(ctx context.Context, dir string, kind logstore.Kind, logger hclog.Logger) (*Cluster, error) {
	f := &Cluster{}
	leader, err := f.start(ctx, dir, kind, logger)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	var all []*raft.Raft
	for _, m := range f.members {
		all = append(all, m.raft)
	}
	f.packer = newPacker(all, leader)
	return f, nil
}

// start starts the members, and waits until there is a leader. If it fails, Close cleans up.
func (f *Cluster) start(ctx context.Context, dir string, kind logstore.Kind, logger hclog.Logger) (*raft.Raft, error) {
	var servers []raft.Server
	for i := range members {
		id := raft.ServerID(fmt.Sprintf("raft-%d", i+1))
		m, err := openMember(id, filepath.Join(dir, string(id)), kind, logger.Named(string(id)))
		if err != nil {
			return nil, err
		}
		f.members = append(f.members, m)
		servers = append(servers, raft.Server{ID: id, Address: m.transport.LocalAddr()})
	}
	if err := f.members[0].raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error(); err != nil {
		return nil, fmt.Errorf("bootstrap raft alone: %w", err)
	}
	return f.awaitLeader(ctx)
}

func openMember(id raft.ServerID, dir string, kind logstore.Kind, logger hclog.Logger) (*member, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	m := &member{machine: &counter{}}
	var err error
	m.transport, err = raft.NewTCPTransportWithLogger("127.0.0.1:0", nil, members, 10*time.Second, logger)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen for %s: %w", id, err), m.close())
	}
	m.store, err = logstore.Open(logstore.Options{
		Dir: dir, Kind: kind, Logger: logger,
		Fatal: func(err error) { logger.Error("log write failed", "error", err) },
	})
	if err != nil {
		return nil, errors.Join(err, m.close())
	}
	m.raft, err = raft.NewRaft(config(id, logger), m.machine, m.store, m.store, raft.NewInmemSnapshotStore(), m.transport)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", id, err), m.close())
	}
	return m, nil
}

func config(id raft.ServerID, logger hclog.Logger) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = id
	c.Logger = logger
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = timeout, timeout, timeout
	c.CommitTimeout = commitTimeout
	c.MaxAppendEntries = maxAppendEntries
	c.BatchApplyCh = true
	c.SnapshotThreshold = never
	c.NoLegacyTelemetry = true
	return c
}

// awaitLeader waits for a leader and returns it.
func (f *Cluster) awaitLeader(ctx context.Context) (*raft.Raft, error) {
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	elected := make(chan *raft.Raft, members)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	for _, m := range f.members {
		wg.Go(func() {
			select {
			case <-m.raft.LeaderCh():
				elected <- m.raft
			case <-ctx.Done():
			}
		})
	}
	select {
	case leader := <-elected:
		return leader, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("raft alone has no leader within %v: %w", electionTimeout, ctx.Err())
	}
}

// Close stops the members and waits for them. Their files stay.
func (f *Cluster) Close() error {
	if f.packer != nil {
		f.packer.close()
	}
	var errs []error
	for _, m := range f.members {
		errs = append(errs, m.close())
	}
	return errors.Join(errs...)
}

func (m *member) close() error {
	var errs []error
	if m.raft != nil {
		errs = append(errs, m.raft.Shutdown().Error())
	}
	if m.transport != nil {
		m.transport.CloseStreams() // closes pooled streams, which Close leaves open
		errs = append(errs, m.transport.Close())
	}
	if m.store != nil {
		errs = append(errs, m.store.Close())
	}
	return errors.Join(errs...)
}
