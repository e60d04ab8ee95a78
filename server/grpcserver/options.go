package grpcserver

import (
	"cmp"
	"context"
	"path"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	_ "google.golang.org/grpc/encoding/gzip" // callers may compress
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/outcome"
)

// Config configures the gRPC servers for clients and operators. Zero limits mean the defaults.
type Config struct {
	Logger hclog.Logger
	// Panics records the panics of handlers.
	Panics *panics.Recorder
	// Slow is the duration from which a call is logged. Default 1 s.
	Slow time.Duration
	// MaxReceive and MaxSend bound messages in bytes. Defaults 2 MiB (a request has at most 1 MiB
	// of operations) and 8 MiB.
	MaxReceive, MaxSend int
	// MaxStreams bounds the concurrent calls of one connection. Default 1,024.
	MaxStreams uint32
	// Observer is notified of every call. May be nil.
	Observer commit.Observer
}

// maxHeaderBytes bounds the headers of a call.
const maxHeaderBytes = 16 << 10

// How many bytes a connection reads or writes at a time. A bulk request is 128 KiB, and with gRPC's
// default of 32 KiB it needs more system calls. A connection keeps its read buffer all the time,
// and its write buffer only while it writes.
const (
	readBuffer  = 64 << 10
	writeBuffer = 128 << 10
)

// Flow-control windows in bytes, of a stream and of a connection: how much a caller may send before
// it is read. If these are not set, gRPC estimates the network's capacity and sends a ping for
// nearly every message.
const (
	streamWindow     = 1 << 20
	connectionWindow = 4 << 20
)

// keptHandlers is how many goroutines wait for calls. The stack of a new goroutine grows and is
// copied several times during a call, which costs much for a plain read. Further calls get their
// own goroutines.
const keptHandlers = 256

// Options returns the options of a gRPC server for cfg: limits of messages and calls, keepalive,
// and interceptors. These turn a panic into the failure of its call, and log slow and failed calls
// at debug level.
func Options(cfg Config) []grpc.ServerOption {
	cfg.Slow = cmp.Or(cfg.Slow, time.Second)
	cfg.MaxReceive = cmp.Or(cfg.MaxReceive, 2<<20)
	cfg.MaxSend = cmp.Or(cfg.MaxSend, 8<<20)
	cfg.MaxStreams = cmp.Or(cfg.MaxStreams, 1024)
	w := &watch{cfg: cfg}
	return append(
		connlimit.ServerOptions(),
		grpc.MaxRecvMsgSize(cfg.MaxReceive),
		grpc.MaxSendMsgSize(cfg.MaxSend),
		grpc.MaxConcurrentStreams(cfg.MaxStreams),
		grpc.NumStreamWorkers(keptHandlers),
		grpc.MaxHeaderListSize(maxHeaderBytes),
		grpc.ReadBufferSize(readBuffer),
		grpc.WriteBufferSize(writeBuffer),
		grpc.StaticStreamWindowSize(streamWindow),
		grpc.StaticConnWindowSize(connectionWindow),
		grpc.ConnectionTimeout(10*time.Second),
		// A client that disappeared is noticed within 15 s. A client that pings more often than
		// every 5 s is disconnected.
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
		grpc.ChainUnaryInterceptor(w.unary),
		grpc.ChainStreamInterceptor(w.stream),
	)
}

// watch observes every call.
type watch struct{ cfg Config }

func (w *watch) unary(
	ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler,
) (response any, err error) {
	begun := time.Now()
	defer func() { w.ended(info.FullMethod, begun, err) }()
	defer w.recover(info.FullMethod, &err)
	return handler(ctx, request)
}

func (w *watch) stream(
	service any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler,
) (err error) {
	begun := time.Now()
	defer func() {
		if err != nil {
			w.ended(info.FullMethod, begun, err)
			return
		}
		w.observe(info.FullMethod, begun, nil) // a stream may be long
	}()
	defer w.recover(info.FullMethod, &err)
	return handler(service, stream)
}

func (w *watch) recover(method string, err *error) {
	if recovered := recover(); recovered != nil {
		_ = w.cfg.Panics.Record("the call "+path.Base(method), recovered) // callers do not learn the place
		*err = outcome.Panicked()
	}
}

func (w *watch) ended(method string, begun time.Time, err error) {
	took := w.observe(method, begun, err)
	switch {
	case err != nil:
		w.cfg.Logger.Debug("a call failed", "method", method, "took", took, "code", status.Code(err), "error", err)
	case took > w.cfg.Slow:
		w.cfg.Logger.Debug("a call was slow", "method", method, "took", took)
	}
}

func (w *watch) observe(method string, begun time.Time, err error) (took time.Duration) {
	took = time.Since(begun)
	if w.cfg.Observer != nil {
		w.cfg.Observer.Call(method, status.Code(err), took)
	}
	return took
}
