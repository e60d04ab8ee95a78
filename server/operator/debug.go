package operator

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/redact"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

const (
	// maxDebugPart bounds a part, because it is kept in memory. The rest is cut off.
	maxDebugPart = 8 << 20
	// debugPiece is how much of a part goes in one message.
	debugPiece = 256 << 10
)

// DebugPart is one file that helps to find a fault in a member. It must not contain keys or account
// data.
type DebugPart struct {
	// Name of the file.
	Name string
	// Write writes the contents. It is called once.
	Write func(ctx context.Context, to io.Writer) error
}

// CollectDebug implements ballastv1.OperatorServiceServer.
func (o *Service) CollectDebug(r *ballastv1.CollectDebugRequest, stream grpc.ServerStreamingServer[ballastv1.CollectDebugResponse]) error {
	if o.cfg.Debug == nil {
		return nil
	}
	select {
	case o.collecting <- struct{}{}:
	default:
		return outcome.Retryable("another operator is collecting this member's debug data: wait")
	}
	defer func() { <-o.collecting }()
	for _, part := range o.cfg.Debug(r.GetHeap()) {
		if err := stream.Context().Err(); err != nil {
			return outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
		}
		if err := sendPart(timed(stream, o.cfg.Idle), part); err != nil {
			return err
		}
	}
	return nil
}

// sendPart sends a part in pieces, the first with its name. Problems of the part are sent with it;
// the returned error is the stream's.
func sendPart(stream grpc.ServerStreamingServer[ballastv1.CollectDebugResponse], part DebugPart) error {
	var kept limitedBuffer
	err := part.Write(stream.Context(), &kept)
	piece := &ballastv1.CollectDebugResponse{Name: part.Name}
	switch {
	case err != nil:
		piece.Error = err.Error()
	case kept.cut:
		piece.Error = fmt.Sprintf("cut off after %d bytes", maxDebugPart)
	}
	// No part should contain a key, but somebody may have put one in the wrong place, such as a
	// configuration value.
	text := redact.Secrets(kept.text.Bytes())
	for {
		piece.Data = text[:min(len(text), debugPiece)]
		text = text[len(piece.Data):]
		if err := stream.Send(piece); err != nil {
			return err
		}
		if len(text) == 0 {
			return nil
		}
		piece = &ballastv1.CollectDebugResponse{}
	}
}

// limitedBuffer keeps the beginning of what is written to it.
type limitedBuffer struct {
	text bytes.Buffer
	cut  bool
}

// Write implements io.Writer.
func (b *limitedBuffer) Write(p []byte) (int, error) {
	room := maxDebugPart - b.text.Len()
	b.cut = b.cut || len(p) > room
	b.text.Write(p[:min(len(p), room)])
	return len(p), nil
}
