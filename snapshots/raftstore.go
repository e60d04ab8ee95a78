package snapshots

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
)

// Guards against faults of the raft library.
const (
	guardShouldSnapshot guard.Name = "idle-snapshot"
	guardFallBack       guard.Name = "no-older-snapshot"
	guardConfiguration  guard.Name = "snapshot-configuration"
)

// RaftConfig configures a RaftStore.
type RaftConfig struct {
	// Store keeps the snapshots.
	Store *Store
	// Owner is the state machine that the pages belong to.
	Owner Owner
	// Admit is called on raft's own goroutine before a staged snapshot is installed. Its error
	// prevents the install. nil: installs are always allowed.
	Admit func(index, term uint64) error
	// MustReload reports whether the current state must be freed before a state with this many
	// pages is built. Its error refuses the snapshot. nil: two states always fit.
	MustReload func(pages uint64) (bool, error)
	// ServeIdle is how long a snapshot that others pull pages from stays open after the last call,
	// even if a newer one has replaced it. Its packs stay on disk for that time. Default 30 s.
	ServeIdle time.Duration
	// PullPause is the first pause before retrying members that failed. It doubles each time.
	// Default 200 ms.
	PullPause time.Duration
	// Damaged is called for damage on disk that was found while reading for other members. It must
	// not block. nil: no call.
	Damaged func(*DamagedError)
	// Pace may briefly delay the writing of this many more bytes of the member's own snapshot. nil:
	// no delay.
	Pace func(bytes int)
	// Room returns an error if the disk has no room for a pack of this size. It is asked before
	// sparse packs are compacted. nil: there is always room.
	Room func(bytes uint64) error
	// Logger is optional.
	Logger hclog.Logger
	// Fatal must end the process, because it is unknown which manifest a power failure would leave.
	// The next start finds out.
	Fatal func(error)
}

// RaftStore is a raft.SnapshotStore on top of a Store. Its sinks publish what Prepare has prepared
// or, for an install, accept the token of what Stage has staged. It lists only the newest snapshot.
type RaftStore struct {
	RaftConfig
	preparing preparing
	serving   serving
	described atomic.Pointer[described]

	mu      sync.Mutex
	staging bool    // Stage is running
	staged  *staged // snapshot that Stage has completed; nil: none
	area    *area   // staging area, used by the running Stage; nil: not open
	closed  bool
}

var _ raft.SnapshotStore = (*RaftStore)(nil)

// NewRaftStore returns a RaftStore. c.Store, c.Owner and c.Fatal are required.
func NewRaftStore(c RaftConfig) *RaftStore {
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.MustReload == nil {
		c.MustReload = func(uint64) (bool, error) { return false, nil }
	}
	if c.ServeIdle == 0 {
		c.ServeIdle = 30 * time.Second
	}
	if c.PullPause == 0 {
		c.PullPause = 200 * time.Millisecond
	}
	return &RaftStore{
		RaftConfig: c,
		serving:    serving{store: c.Store, idle: c.ServeIdle, logger: c.Logger, open: map[snapshotKey]*served{}},
	}
}

// Create implements raft.SnapshotStore. It refuses a snapshot that is not newer than the newest
// one, and a configuration that is newer than the requested index. It writes nothing, because the
// sink does not know yet whether it will publish a mark or install a snapshot.
func (s *RaftStore) Create(
	version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	if configurationIndex > index {
		return nil, fmt.Errorf("snapshots: the snapshot of index %d cannot include a Raft configuration from the later index %d",
			index, configurationIndex)
	}
	newest, err := s.newest()
	if err != nil {
		return nil, err
	}
	if newest != nil && (newest.Index > index || newest.Index == index && newest.Term != term) {
		return nil, fmt.Errorf("snapshots: index %d of term %d is not newer than the newest snapshot, index %d of term %d",
			index, term, newest.Index, newest.Term)
	}
	meta := raftMeta{version: version, configuration: configuration, configurationIndex: configurationIndex}
	return &Sink{store: s, index: index, term: term, meta: meta}, nil
}

// List implements raft.SnapshotStore. It returns only the newest snapshot, because an older one
// must never be used.
func (s *RaftStore) List() ([]*raft.SnapshotMeta, error) {
	newest, err := s.newest()
	if err != nil || newest == nil {
		return nil, err
	}
	m, _, err := describe(newest)
	if err != nil {
		return nil, err
	}
	return []*raft.SnapshotMeta{m}, nil
}

// Open implements raft.SnapshotStore. The reader is an *Opened.
func (s *RaftStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	sn, err := s.Store.Newest()
	if err != nil {
		return nil, nil, err
	}
	if sn == nil {
		return nil, nil, fmt.Errorf("snapshots: cannot open snapshot %s: the store has no snapshot", id)
	}
	if newest := snapshotID(sn.Index, sn.Term); newest != id {
		return nil, nil, errors.Join(fmt.Errorf("snapshots: snapshot %s has been replaced by snapshot %s", id, newest), sn.Close())
	}
	m, meta, err := describe(sn.Manifest)
	if err != nil {
		return nil, nil, errors.Join(err, sn.Close())
	}
	opened, err := s.opened(sn, meta)
	if err != nil {
		return nil, nil, err
	}
	return m, opened, nil
}

// describe returns raft's description of a snapshot, and the owner's meta. The size is that of the
// manifest.
func describe(m *Manifest) (*raft.SnapshotMeta, []byte, error) {
	meta, err := decodeRaftMeta(m.Meta)
	if err != nil {
		return nil, nil, err
	}
	return &raft.SnapshotMeta{
		Version: meta.version, ID: snapshotID(m.Index, m.Term), Index: m.Index, Term: m.Term,
		Configuration: meta.configuration, ConfigurationIndex: meta.configurationIndex, Size: int64(m.encodedBytes()),
	}, meta.owner, nil
}

// NewestIndex returns the index of the newest snapshot, or 0 if there is none or it is unknown.
func (s *RaftStore) NewestIndex() uint64 {
	index, _ := s.NewestSnapshot()
	return index
}

// NewestSnapshot returns the index and term of the newest durable snapshot, or zeros if there is
// none or it is unknown.
func (s *RaftStore) NewestSnapshot() (index, term uint64) { return s.Store.At() }

// newest returns the newest manifest, or nil if there is none.
func (s *RaftStore) newest() (*Manifest, error) {
	sn, err := s.Store.Newest()
	if err != nil || sn == nil {
		return nil, err
	}
	return sn.Manifest, sn.Close()
}

func snapshotID(index, term uint64) string { return fmt.Sprintf("%016x-%016x", index, term) }
