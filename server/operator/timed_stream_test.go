package operator_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// endless sends until that fails, which it reports to ended.
type endless struct{ ended chan error }

func (e endless) repeat(send func() error) (err error) {
	for err == nil {
		err = send()
	}
	e.ended <- err
	return err
}

func (e endless) Backup(_ context.Context, _ uint64, _ func(uint64, uint64) error, send func([]byte) error) error {
	return e.repeat(func() error { return send(make([]byte, 64<<10)) })
}

func (e endless) Inspect(_ context.Context, _ bool, progress func(read, of uint64) error) (*ballastv1.SnapshotReport, error) {
	return nil, e.repeat(func() error { return progress(1<<60, 1<<61) })
}

// hang opens a stream and stops reading it. Another caller must get its turn, and the first one the
// reason.
func hang[T any](t *testing.T, open func() (grpc.ServerStreamingClient[T], error)) {
	t.Helper()
	begin := func() (grpc.ServerStreamingClient[T], error) {
		stream, err := open()
		if err == nil {
			_, err = stream.Recv()
		}
		return stream, err
	}
	hanging, err := begin()
	if err != nil {
		t.Fatal(err)
	}
	ctx := fakes.Context(t)
	for _, err = begin(); err != nil; _, err = begin() {
		if ctx.Err() != nil {
			t.Fatalf("the next caller gets no turn: %v", err)
		}
	}
	for err == nil {
		_, err = hanging.Recv()
	}
	if errors.Is(err, io.EOF) {
		t.Fatal("the stream fitted into the buffers")
	}
	servertest.WantFailure(t, err, codes.Unavailable, "the caller has not read for 200ms")
}

func TestACallerThatHangsLosesItsSlot(t *testing.T) {
	cfg := servertest.New(t, nil).OperatorConfig
	source := endless{make(chan error, 4)}
	cfg.Idle, cfg.Backups, cfg.Inspector = 200*time.Millisecond, source, source
	cfg.Debug = func(bool) []operator.DebugPart {
		return []operator.DebugPart{{Name: "log", Write: func(_ context.Context, to io.Writer) error {
			_, err := io.WriteString(to, strings.Repeat("x", 2<<20))
			return err
		}}}
	}
	c := ballastv1.NewOperatorServiceClient(servertest.Serve(t, hclog.NewNullLogger(), func(s *grpc.Server) {
		ballastv1.RegisterOperatorServiceServer(s, operator.New(cfg))
	}))
	hang(t, func() (grpc.ServerStreamingClient[ballastv1.BackupResponse], error) {
		return c.Backup(fakes.Context(t), &ballastv1.BackupRequest{FromLeader: true})
	})
	_ = fakes.Receive(t, "the backup releases its snapshot and the history", source.ended)
	hang(t, func() (grpc.ServerStreamingClient[ballastv1.InspectSnapshotResponse], error) {
		return c.InspectSnapshot(fakes.Context(t), &ballastv1.InspectSnapshotRequest{})
	})
	hang(t, func() (grpc.ServerStreamingClient[ballastv1.CollectDebugResponse], error) {
		return c.CollectDebug(fakes.Context(t), &ballastv1.CollectDebugRequest{})
	})
}
