package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// shelf serves any request: for each want, as many bytes as it says, each with its letter.
type shelf struct {
	manifest []byte
	serving  atomic.Int32
	most     atomic.Int32
	goOn     chan struct{} // nil: at once
}

func (s *shelf) ServePages(ctx context.Context, index, term uint64, wants []byte, send func([]byte) error) error {
	now := s.serving.Add(1)
	defer s.serving.Add(-1)
	for most := s.most.Load(); now > most && !s.most.CompareAndSwap(most, now); most = s.most.Load() {
	}
	if s.goOn != nil {
		select {
		case <-s.goOn:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if index != 9 || term != 2 {
		return fmt.Errorf("snapshot of index %d, term %d: %w", index, term, ErrNotHere)
	}
	items := make([]byte, maxItemsBytes) // reused for each call
	for _, want := range wants {
		for i := range items {
			items[i] = want
		}
		if err := send(items); err != nil {
			return err
		}
	}
	return nil
}

func (s *shelf) Manifest() ([]byte, error) { return s.manifest, nil }

// shortJournal has 1000 entries of one byte each, but lacks those from 500 to 599.
type shortJournal struct{}

func (shortJournal) SendJournal(r JournalRequest, send func(JournalPiece) error) (err error) {
	if r.FilesThrough > 0 { // the file repeats the request
		return send(JournalPiece{Data: fmt.Append(nil, r), Offset: 3, FileSize: 70})
	}
	after, maxBytes := r.Sequence, r.MaxBytes
	for next := after + 1; next <= min(after+uint64(max(maxBytes, 1)), 1000) && err == nil; next++ {
		if next >= 500 && next < 600 {
			return fmt.Errorf("entries 500 to 599: %w", ErrNotHere)
		}
		err = send(JournalPiece{Data: []byte{'e'}})
	}
	return err
}

// journalOf returns all that one call fetches.
func journalOf(t *testing.T, to *member, from raft.Server, after uint64, maxBytes int) (all []byte, err error) {
	t.Helper()
	err = to.FetchJournal(t.Context(), from, JournalRequest{Sequence: after, MaxBytes: maxBytes}, func(p JournalPiece) error {
		all = append(all, p.Data...)
		return nil
	})
	return all, err
}

// serverOf returns m as in a configuration.
func serverOf(m *member) raft.Server { return raft.Server{ID: m.id, Address: m.address} }

// offerOf returns an offer with a configuration of these members.
func offerOf(from *member, members ...*member) *raft.InstallSnapshotRequest {
	r := installOf(from, 3, 0)
	var c raft.Configuration
	for _, m := range members {
		c.Servers = append(c.Servers, serverOf(m))
	}
	r.Configuration = raft.EncodeConfiguration(c)
	return r
}

// TestFetch: pages, manifest and journal arrive unchanged, and missing data is reported.
func TestFetch(t *testing.T) {
	have := &shelf{manifest: randomBytes(3*chunkBytes + 5)}
	a := startMember(t, "a", nil)
	b := startMember(t, "b", func(c *Config) { c.Pages, c.Journal = have, shortJournal{} })

	var got []byte
	pull := func(index uint64, wants string) error {
		got = nil
		return a.FetchPages(t.Context(), serverOf(b), index, 2, []byte(wants), func(items []byte) error {
			got = append(got, items[0], items[len(items)-1])
			return nil
		})
	}
	if err := pull(9, "xyz"); err != nil || string(got) != "xxyyzz" {
		t.Errorf("pulled %q, %v", got, err)
	}
	if err := pull(8, "xyz"); !errors.Is(err, ErrNotHere) {
		t.Errorf("pages of a snapshot that is not there: %v", err)
	}
	if err := pull(9, strings.Repeat("x", MaxWantsBytes+1)); err == nil {
		t.Error("wants without bound are sent")
	}
	full := errors.New("disk full")
	if err := a.FetchPages(t.Context(), serverOf(b), 9, 2, []byte("xyz"), func([]byte) error { return full }); !errors.Is(err, full) {
		t.Errorf("expected the error of the one who takes, found %v", err)
	}

	if manifest, err := a.FetchManifest(t.Context(), serverOf(b)); err != nil || !bytes.Equal(manifest, have.manifest) {
		t.Errorf("a manifest of %d bytes, %v", len(manifest), err)
	}
	if _, err := b.FetchManifest(t.Context(), serverOf(a)); !errors.Is(err, ErrNotHere) {
		t.Errorf("the manifest of a member that serves none: %v", err)
	}
	have.manifest = nil
	if _, err := a.FetchManifest(t.Context(), serverOf(b)); !errors.Is(err, ErrNotHere) {
		t.Errorf("the manifest of a member without a snapshot: %v", err)
	}

	for after, want := range map[uint64]int{0: 10, 990: 10, 995: 5, 1000: 0} {
		entries, err := journalOf(t, a, serverOf(b), after, 10)
		if err != nil || len(entries) != want {
			t.Errorf("after %d came %d entries, %v; want %d", after, len(entries), err, want)
		}
	}
	_, missing := journalOf(t, a, serverOf(b), 520, 10)
	if !errors.Is(missing, ErrNotHere) {
		t.Errorf("journal from a hole: %v", missing)
	}
	var file JournalPiece
	request := JournalRequest{Sequence: 1, Bytes: 2, Hash: [2]uint64{3, 4}, MaxBytes: 5, FilesThrough: 6}
	err := a.FetchJournal(t.Context(), serverOf(b), request, func(p JournalPiece) error {
		file = p
		return nil
	})
	if err != nil || string(file.Data) != fmt.Sprint(request) || file.Offset != 3 || file.FileSize != 70 {
		t.Errorf("a file: %q at %d of %d, %v", file.Data, file.Offset, file.FileSize, err)
	}
}

// TestSources: these are all members of the configuration except this one, with the leader last. An
// invalid configuration is refused.
func TestSources(t *testing.T) {
	a, b, c := startMember(t, "a", nil), startMember(t, "b", nil), startMember(t, "c", nil)
	p, err := newPuller(b.Transport, offerOf(a, a, b, c), newPriority())
	if err != nil {
		t.Fatal(err)
	}
	want := []pull.Source{{ID: c.id, Address: c.address}, {ID: a.id, Address: a.address, Leader: true}}
	if found := p.Sources(); len(found) != 2 || found[0] != want[0] || found[1] != want[1] {
		t.Errorf("found %v, want %v", found, want)
	}
	broken := offerOf(a, a)
	broken.Configuration = broken.Configuration[:5]
	if _, err := newPuller(b.Transport, broken, newPriority()); err == nil {
		t.Error("half a configuration is taken")
	}
}

// A snapshot lists the members of its own time. A leader that joined later has its pages too, and
// after a recovery no other member does.
func TestLeaderIsASourceThoughTheSnapshotDoesNotListIt(t *testing.T) {
	a, b, c := startMember(t, "a", nil), startMember(t, "b", nil), startMember(t, "c", nil)
	p, err := newPuller(b.Transport, offerOf(a, c), newPriority())
	if err != nil {
		t.Fatal(err)
	}
	want := []pull.Source{{ID: c.id, Address: c.address}, {ID: a.id, Address: a.address, Leader: true}}
	if found := p.Sources(); !slices.Equal(found, want) {
		t.Errorf("found %v, want %v", found, want)
	}
}

// TestSilentSourcesAreSkipped: an unreachable member costs one short wait and is then skipped for a
// while. The leader is asked each time.
func TestSilentSourcesAreSkipped(t *testing.T) { inOwnTime(testSilentSourcesAreSkipped)(t) }

func testSilentSourcesAreSkipped(t *testing.T, in *network) {
	var dials atomic.Int32
	a := in.startMember(t, "a", func(c *Config) {
		c.Timeouts.Reach = 20 * time.Millisecond
		c.Dial = func(ctx context.Context, _ string) (net.Conn, error) {
			dials.Add(1)
			<-ctx.Done() // packets are lost
			return nil, ctx.Err()
		}
	})
	gone := pull.Source{ID: ServerID("b", [16]byte{'b'}), Address: "b"}
	p, err := newPuller(a.Transport, offerOf(a, a), newPriority())
	if err != nil {
		t.Fatal(err)
	}
	take := func(s pull.Source) {
		t.Helper()
		within(t, "a pull", func() {
			err := p.Pull(t.Context(), s, 9, 2, nil, func([]byte) error { return nil })
			if !errors.Is(err, ErrUnreachable) {
				t.Errorf("expected %v, found %v", ErrUnreachable, err)
			}
		})
	}
	take(gone)
	if dials.Load() != 1 || p.wasSilent(gone) == nil {
		t.Errorf("after %d dials it is not remembered", dials.Load())
	}
	take(gone)
	gone.Leader = true
	p.silent = map[raft.ServerID]time.Time{}
	if take(gone); p.wasSilent(gone) != nil {
		t.Error("the leader is not asked again")
	}
}

// TestServingIsBounded: a limited number of calls is served at once. Others wait, and those above
// the second limit are refused.
func TestServingIsBounded(t *testing.T) {
	have := &shelf{goOn: make(chan struct{})}
	a := startMember(t, "a", nil)
	b := startMember(t, "b", func(c *Config) { c.Pages, c.Timeouts.InstallIdle = have, patience })
	results := make(chan error, maxServing+maxServeWaiting)
	pull := func() error {
		return a.FetchPages(t.Context(), serverOf(b), 9, 2, []byte("x"), func([]byte) error { return nil })
	}
	for range cap(results) {
		go func() { results <- pull() }()
	}
	eventually(t, "a full house", func() bool {
		return have.serving.Load() == maxServing && b.serving.waiting.Load() == maxServeWaiting
	})
	if err := pull(); !errors.Is(err, ErrBusy) {
		t.Errorf("one more than may wait: expected %v, found %v", ErrBusy, err)
	}
	close(have.goOn)
	within(t, "all", func() {
		for range cap(results) {
			if err := <-results; err != nil {
				t.Error(err)
			}
		}
	})
	if most := have.most.Load(); most != maxServing {
		t.Errorf("%d were served at once, want %d", most, maxServing)
	}
}

// TestFetchesEnd: a fetch ends if the member sends nothing, if the caller reads nothing, and when
// calls are stopped.
func TestFetchesEnd(t *testing.T) {
	short := func(c *Config) { c.Timeouts.InstallIdle = 300 * time.Millisecond }
	t.Run("it serves nothing", inOwnTime(func(t *testing.T, in *network) {
		a := in.startMember(t, "a", short)
		b := in.startMember(t, "b", func(c *Config) { c.Pages = &shelf{goOn: make(chan struct{})} })
		err := a.FetchPages(t.Context(), serverOf(b), 9, 2, []byte("x"), func([]byte) error { return nil })
		if !errors.Is(err, errFetchIdle) {
			t.Errorf("expected %v, found %v", errFetchIdle, err)
		}
		eventually(t, "the end of serving", func() bool { return len(b.serving.slots) == 0 })
	}))
	t.Run("it reads nothing", inOwnTime(func(t *testing.T, in *network) {
		a := in.startMember(t, "a", nil)
		b := in.startMember(t, "b", func(c *Config) { short(c); c.Pages = &shelf{goOn: make(chan struct{})} })
		err := a.FetchPages(t.Context(), serverOf(b), 9, 2, []byte("x"), func([]byte) error { return nil })
		if err == nil || !strings.Contains(err.Error(), errServeIdle.Error()) {
			t.Errorf("expected %v, found %v", errServeIdle, err)
		}
	}))
	t.Run("it takes nothing", inOwnTime(func(t *testing.T, in *network) {
		a, b := in.startMember(t, "a", nil), in.startMember(t, "b", func(c *Config) { short(c); c.Pages = &shelf{} })
		goOn := make(chan struct{})
		result := make(chan error, 1)
		go func() {
			result <- a.FetchPages(t.Context(), serverOf(b), 9, 2, bytes.Repeat([]byte("x"), 100), func([]byte) error { <-goOn; return nil })
		}()
		eventually(t, "a call", func() bool { return len(b.serving.slots) == 1 })
		eventually(t, "the end of serving", func() bool { return len(b.serving.slots) == 0 })
		close(goOn)
		if err := <-result; err == nil {
			t.Error("a pull of which the rest never came ended well")
		}
	}))
	t.Run("the end of the calls", inOwnTime(func(t *testing.T, in *network) {
		a, b := in.startMember(t, "a", nil), in.startMember(t, "b", func(c *Config) { c.Pages = &shelf{goOn: make(chan struct{})} })
		result := make(chan error, 1)
		go func() {
			result <- a.FetchPages(t.Context(), serverOf(b), 9, 2, []byte("x"), func([]byte) error { return nil })
		}()
		eventually(t, "a call", func() bool { return len(b.serving.slots) == 1 })
		a.StopCalls()
		within(t, "the end", func() {
			if err := <-result; !errors.Is(err, raft.ErrTransportShutdown) {
				t.Errorf("expected %v, found %v", raft.ErrTransportShutdown, err)
			}
		})
	}))
}

// TestManifestsAreBounded: a member that sends more than it announced is refused.
func TestManifestsAreBounded(t *testing.T) {
	a := startMember(t, "a", nil)
	for _, announced := range []uint64{0, 5, maxManifestBytes + 1} {
		id, address := scripted(t, "b", liar{announced: announced})
		if _, err := a.FetchManifest(t.Context(), raft.Server{ID: id, Address: address}); err == nil {
			t.Errorf("10 bytes announced as %d are taken", announced)
		}
	}
}

type liar struct {
	raftv1.UnimplementedRaftServiceServer
	announced uint64
}

func (l liar) FetchManifest(_ *raftv1.FetchManifestRequest, stream raftv1.RaftService_FetchManifestServer) error {
	return stream.Send(&raftv1.FetchManifestResponse{Size: l.announced, Chunk: make([]byte, 10)})
}
