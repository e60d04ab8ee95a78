package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// maxManifestBytes bounds a fetched manifest. It is enough for about 250 GiB of state.
const maxManifestBytes = 768 << 20

// FetchManifest fetches the encoded manifest of a member's latest snapshot. ErrNotHere: it has
// none. ErrUnreachable, ErrBusy: ask another member, or try again later.
func (t *Transport) FetchManifest(ctx context.Context, m raft.Server) ([]byte, error) {
	return t.FetchManifestFrom(ctx, m, 0)
}

// FetchManifestFrom is FetchManifest for a member that needs a snapshot from an index on. It may
// get an older one. The other member then takes a newer one for a later call, if it can.
func (t *Transport) FetchManifestFrom(ctx context.Context, m raft.Server, index uint64) ([]byte, error) {
	p, err := t.peer(m.ID, m.Address)
	if err != nil {
		return nil, err
	}
	var manifest []byte
	size := uint64(0)
	request := &raftv1.FetchManifestRequest{Envelope: p.envelope(), Header: t.header(), LeastIndex: index}
	err = fetch(ctx, p, "manifest", func(ctx context.Context) (grpc.ServerStreamingClient[raftv1.FetchManifestResponse], error) {
		return p.installs.client.FetchManifest(ctx, request)
	}, func(answer *raftv1.FetchManifestResponse) error {
		if size == 0 {
			size = answer.GetSize()
		}
		if size > maxManifestBytes || uint64(len(manifest)+len(answer.GetChunk())) > size {
			return fmt.Errorf("the manifest exceeds either its announced size of %d bytes or the limit of %d bytes", size, maxManifestBytes)
		}
		manifest = append(manifest, answer.GetChunk()...)
		return nil
	})
	if err == nil && uint64(len(manifest)) != size {
		err = p.failed("manifest", fmt.Errorf("expected %d bytes, found %d", size, len(manifest)))
	}
	return manifest, err
}

// maxJournalBytes bounds the entries of one call of FetchJournal, so that it soon frees its slot.
const maxJournalBytes = 32 << 20

// FetchJournal fetches a part of a member's journal, and passes it to got piece by piece: at most
// 32 MiB of entries, or one file. At the end of its journal there are no pieces. ErrNotHere: it
// does not have the next entry. ErrUnreachable, ErrBusy: ask another member, or try again later.
func (t *Transport) FetchJournal(ctx context.Context, m raft.Server, r JournalRequest, got func(JournalPiece) error) error {
	p, err := t.peer(m.ID, m.Address)
	if err != nil {
		return err
	}
	request := &raftv1.FetchJournalRequest{
		Envelope: p.envelope(), Header: t.header(), MaxBytes: uint64(max(r.MaxBytes, 0)), FilesThrough: r.FilesThrough,
		AfterSequence: r.Sequence, AfterBytes: r.Bytes, AfterHashLow: r.Hash[0], AfterHashHigh: r.Hash[1],
	}
	return fetch(ctx, p, "journal", func(ctx context.Context) (grpc.ServerStreamingClient[raftv1.FetchJournalResponse], error) {
		return p.installs.client.FetchJournal(ctx, request)
	}, func(answer *raftv1.FetchJournalResponse) error {
		if answer.GetFileSize() == 0 {
			return got(JournalPiece{Data: answer.GetEntries()})
		}
		return got(JournalPiece{Data: answer.GetFilePart(), Offset: answer.GetFileOffset(), FileSize: answer.GetFileSize()})
	})
}

// FetchPages fetches pages of the snapshot with this index and term from a member, like
// Puller.Pull. Unlike that, it does not remember unreachable members.
func (t *Transport) FetchPages(ctx context.Context, m raft.Server, index, term uint64, wants []byte, got func(items []byte) error) error {
	return t.fetchPages(ctx, m, &raftv1.FetchPagesRequest{Index: index, Term: term, Wants: wants}, got)
}

// fetchPages sends one request for pages.
func (t *Transport) fetchPages(ctx context.Context, m raft.Server, request *raftv1.FetchPagesRequest, got func([]byte) error) error {
	p, err := t.peer(m.ID, m.Address)
	if err != nil {
		return err
	}
	if wants := request.GetWants(); len(wants) > MaxWantsBytes {
		return p.failed("pages", fmt.Errorf("expected a list of wanted pages of up to %d bytes, found %d", MaxWantsBytes, len(wants)))
	}
	request.Envelope, request.Header = p.envelope(), t.header()
	return fetch(ctx, p, "pages", func(ctx context.Context) (grpc.ServerStreamingClient[raftv1.FetchPagesResponse], error) {
		return p.installs.client.FetchPages(ctx, request)
	}, func(answer *raftv1.FetchPagesResponse) error { return got(answer.GetItems()) })
}

// header identifies this member in calls that do not come from raft.
func (t *Transport) header() *raftv1.Header {
	return headerToWire(raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(t.config.LocalID), Addr: []byte(t.config.LocalAddress),
	})
}

// fetch reads all answers to a call. An unreachable member costs at most Reach. Each answer must
// come within InstallIdle.
func fetch[A any](
	ctx context.Context, p *peer, what string, open func(context.Context) (grpc.ServerStreamingClient[A], error), got func(*A) error,
) error {
	t := p.transport
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	defer context.AfterFunc(t.calls, func() { end(raft.ErrTransportShutdown) })()
	if err := p.installs.reach(ctx, t.config.Timeouts.Reach); err != nil {
		return p.callError(ctx, what, err)
	}
	idle := time.AfterFunc(t.config.Timeouts.InstallIdle, func() { end(errFetchIdle) })
	defer idle.Stop()
	stream, err := open(ctx)
	if err != nil {
		return p.callError(ctx, what, fetchError(err, false))
	}
	for some := false; ; some = true {
		answer, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return p.callError(ctx, what, fetchError(err, some))
		}
		// The caller's own work does not count as the member's delay.
		idle.Stop()
		if err := got(answer); err != nil {
			return p.callError(ctx, what, err)
		}
		idle.Reset(t.config.Timeouts.InstallIdle)
	}
}

// reach waits until the link has a connection, at most for limit.
func (l *link) reach(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		state := l.connection.GetState()
		switch state {
		case connectivity.Ready:
			return nil
		case connectivity.Idle:
			l.connection.Connect()
		case connectivity.Shutdown:
			return ErrUnreachable
		}
		if !l.connection.WaitForStateChange(ctx, state) {
			return ErrUnreachable
		}
	}
}

// fetchError converts a status to the error for the caller. some: answers had already come.
func fetchError(err error, some bool) error {
	switch status.Code(err) {
	case codes.Unavailable:
		if !some {
			return fmt.Errorf("%w (%w)", ErrUnreachable, err)
		}
	case codes.ResourceExhausted:
		if !some {
			return fmt.Errorf("%w (%w)", ErrBusy, err)
		}
	case codes.NotFound, codes.OutOfRange, codes.Unimplemented:
		return fmt.Errorf("%w (%w)", ErrNotHere, err)
	}
	return err
}
