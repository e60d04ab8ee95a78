package transport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/pace"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

const (
	// maxServing is how many calls for pages, manifests and journal are served at once.
	maxServing = 4
	// maxServeWaiting is how many more may wait. Each keeps its request in memory.
	maxServeWaiting = 16
	// maxItemsBytes is how many bytes of pages go in one message.
	maxItemsBytes = 512 << 10
)

// servingSlots bounds how many calls are served at once.
type servingSlots struct {
	slots   chan struct{}
	waiting *atomic.Int32
}

func newServingSlots() servingSlots {
	return servingSlots{slots: make(chan struct{}, maxServing), waiting: &atomic.Int32{}}
}

// take waits for a slot, at most for the given time, and returns the function that releases it.
func (s servingSlots) take(ctx context.Context, limit time.Duration) (release func(), err error) {
	release = func() { <-s.slots }
	select {
	case s.slots <- struct{}{}:
		return release, nil
	default:
	}
	if s.waiting.Add(1) > maxServeWaiting {
		s.waiting.Add(-1)
		return nil, busy()
	}
	defer s.waiting.Add(-1)
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case s.slots <- struct{}{}:
		return release, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-timer.C:
		return nil, busy()
	}
}

func busy() error {
	return status.Error(codes.ResourceExhausted, "this member is busy serving others; ask another one, or try again later")
}

// request is a request for pages, a manifest or journal entries.
type request interface {
	GetEnvelope() *raftv1.Envelope
	GetHeader() *raftv1.Header
}

// serve admits a request, waits for a slot, and runs work, which sends the answers. It gives up if
// nothing moves for InstallIdle. The slot is released only when work ends, which a hanging disk can
// delay.
func serve[A any](
	s *service, r request, stream grpc.ServerStreamingServer[A], sent *atomic.Uint64, work func(ctx context.Context,
		send func(answer *A, bytes int) error) error,
) error {
	t := s.transport
	request, is := r.(interface{ GetUrgent() bool })
	urgent := is && request.GetUrgent()
	rate := t.pace
	if _, is := r.(*raftv1.FetchJournalRequest); is {
		rate = t.journalPace
	}
	if !t.enter() {
		return stopping()
	}
	defer t.running.Done()
	ctx, end := context.WithCancelCause(stream.Context())
	defer end(nil)
	defer context.AfterFunc(t.calls, func() { end(stopping()) })()
	if err := s.admit(ctx, r.GetEnvelope(), r.GetHeader()); err != nil {
		return err
	}
	release, err := t.serving.take(ctx, t.config.Timeouts.InstallIdle/2)
	if err != nil {
		return serveError(err)
	}
	idle := time.AfterFunc(t.config.Timeouts.InstallIdle, func() { end(errServeIdle) })
	defer idle.Stop()
	done := make(chan error, 1)
	t.running.Go(func() {
		defer release()
		slices := pace.Slices{Job: pace.Transfer}
		done <- work(ctx, func(answer *A, bytes int) error {
			if !urgent {
				slices.Rest()
				err := rate.Wait(ctx, bytes)
				if err != nil {
					return err
				}
			}
			if err := stream.Send(answer); err != nil {
				return err
			}
			sent.Add(uint64(bytes))
			idle.Reset(t.config.Timeouts.InstallIdle)
			return nil
		})
	})
	select {
	case err := <-done:
		return serveError(err)
	case <-ctx.Done():
		return serveError(context.Cause(ctx))
	}
}

// serveError returns the status for data that could not be served.
func serveError(err error) error {
	if _, isStatus := status.FromError(err); isStatus { // also if err is nil
		return err
	}
	switch {
	case errors.Is(err, ErrNotHere):
		return status.Error(codes.OutOfRange, err.Error())
	case errors.Is(err, errServeIdle):
		return status.Error(codes.DeadlineExceeded, err.Error())
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return status.FromContextError(err).Err()
	}
	return status.Error(codes.Internal, err.Error())
}

func servesNone(what string) error {
	return status.Error(codes.Unimplemented, "this member serves no "+what)
}

// FetchPages implements raftv1.RaftServiceServer.
func (s *service) FetchPages(r *raftv1.FetchPagesRequest, stream raftv1.RaftService_FetchPagesServer) error {
	t := s.transport
	return serve(s, r, stream, &t.sent.pages, func(ctx context.Context, send func(*raftv1.FetchPagesResponse, int) error) error {
		switch {
		case t.config.Pages == nil:
			return servesNone("pages")
		case len(r.GetWants()) > MaxWantsBytes:
			return invalid(fmt.Errorf("list of wanted pages: expected up to %d bytes, found %d", MaxWantsBytes, len(r.GetWants())))
		}
		return t.config.Pages.ServePages(ctx, r.GetIndex(), r.GetTerm(), r.GetWants(), func(items []byte) error {
			if len(items) > maxItemsBytes {
				return fmt.Errorf("items: expected up to %d bytes at once, found %d", maxItemsBytes, len(items))
			}
			// A copy, because the caller reuses items and gRPC may read a message after Send.
			return send(&raftv1.FetchPagesResponse{Items: append([]byte(nil), items...)}, len(items))
		})
	})
}

// FetchManifest implements raftv1.RaftServiceServer.
func (s *service) FetchManifest(r *raftv1.FetchManifestRequest, stream raftv1.RaftService_FetchManifestServer) error {
	t := s.transport
	return serve(s, r, stream, &t.sent.manifests, func(_ context.Context, send func(*raftv1.FetchManifestResponse, int) error) error {
		if t.config.Pages == nil {
			return servesNone("pages")
		}
		t.config.SnapshotWanted(r.GetLeastIndex())
		manifest, err := t.config.Pages.Manifest()
		if err != nil {
			return err
		}
		if len(manifest) == 0 {
			return status.Error(codes.NotFound, "this member has no snapshot")
		}
		for size := uint64(len(manifest)); len(manifest) > 0; size = 0 {
			chunk := manifest[:min(chunkBytes, len(manifest))]
			if err := send(&raftv1.FetchManifestResponse{Size: size, Chunk: chunk}, len(chunk)); err != nil {
				return err
			}
			manifest = manifest[len(chunk):]
		}
		return nil
	})
}

// FetchJournal implements raftv1.RaftServiceServer.
func (s *service) FetchJournal(r *raftv1.FetchJournalRequest, stream raftv1.RaftService_FetchJournalServer) error {
	t := s.transport
	return serve(s, r, stream, &t.sent.journal, func(_ context.Context, send func(*raftv1.FetchJournalResponse, int) error) error {
		if t.config.Journal == nil {
			return servesNone("journal")
		}
		request := JournalRequest{
			Sequence: r.GetAfterSequence(), Bytes: r.GetAfterBytes(), Hash: [2]uint64{r.GetAfterHashLow(), r.GetAfterHashHigh()},
			MaxBytes: int(min(r.GetMaxBytes(), maxJournalBytes)), FilesThrough: r.GetFilesThrough(),
		}
		return t.config.Journal.SendJournal(request, func(p JournalPiece) error {
			if p.FileSize == 0 {
				return send(&raftv1.FetchJournalResponse{Entries: p.Data}, len(p.Data))
			}
			return send(&raftv1.FetchJournalResponse{FilePart: p.Data, FileOffset: p.Offset, FileSize: p.FileSize}, len(p.Data))
		})
	})
}

// RepairServer returns a server for a member that repairs its snapshot before raft runs. It serves
// pages and the manifest. For all other calls, the member is unavailable, as if it were down.
func (t *Transport) RepairServer(options ...grpc.ServerOption) *grpc.Server {
	unavailable := status.Error(codes.Unavailable, "this member is repairing its snapshot")
	refuseOthers := grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error { return unavailable })
	server := grpc.NewServer(append(append(ServerOptions(0), options...), refuseOthers)...)
	if t.config.Pages == nil {
		return server
	}
	only := raftv1.RaftService_ServiceDesc
	only.Methods = nil
	only.Streams = slices.DeleteFunc(slices.Clone(only.Streams), func(s grpc.StreamDesc) bool {
		return s.StreamName != "FetchPages" && s.StreamName != "FetchManifest"
	})
	server.RegisterService(&only, &service{transport: t})
	return server
}
