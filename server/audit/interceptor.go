package audit

import (
	"context"
	"net"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/throttle"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// Config configures a Recorder.
type Config struct {
	// Log stores the lines.
	Log *Log
	// By returns the caller's name.
	By func(ctx context.Context) string
	// Clock returns the time of a line.
	Clock  func() time.Time
	Logger hclog.Logger
}

// Recorder writes an audit line for every call that package access marks as audited, and
// for those that copy data: see copies.go.
type Recorder struct {
	cfg     Config
	rules   access.Table
	copiers copiers
	denials throttle.Throttle
}

// NewRecorder returns a Recorder.
func NewRecorder(cfg Config) *Recorder {
	return &Recorder{cfg: cfg, rules: access.Rules(), denials: throttle.Throttle{Window: time.Hour, PerCaller: maxDenials, Total: maxDenials}}
}

// ServerOptions make a gRPC server record its calls.
func (r *Recorder) ServerOptions() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(r.unary), grpc.ChainStreamInterceptor(r.stream)}
}

func (r *Recorder) unary(
	ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler,
) (response any, err error) {
	if !r.rules[info.FullMethod].Audited() {
		return handler(ctx, request)
	}
	e := r.entry(ctx, info.FullMethod, requestText(request))
	ended := r.begin(&e)
	err = outcome.Panicked() // unless the handler returns
	defer func() { ended(err) }()
	response, err = handler(ctx, request)
	if revoked, _ := response.(*ballastv1.RevokeTokenResponse); revoked != nil { // the request may have only a hash
		e.Request = requestText(revoked)
	}
	return response, err
}

func (r *Recorder) stream(service any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) (err error) {
	rule := r.rules[info.FullMethod]
	if rule.Copies {
		return r.recordCopy(service, stream, info.FullMethod, handler)
	}
	if !rule.Audited() {
		return handler(service, stream)
	}
	ended := r.Begin(stream.Context(), info.FullMethod, "")
	err = outcome.Panicked() // unless the handler returns
	defer func() { ended(err) }()
	return handler(service, stream)
}

// requestText returns a request as JSON.
func requestText(request any) string {
	if m, ok := request.(proto.Message); ok {
		return protojson.MarshalOptions{}.Format(m)
	}
	return ""
}

// Begin writes the first line of a call, and ended the second. A handler calls it if it decides by
// itself which of its calls are worth a line.
func (r *Recorder) Begin(ctx context.Context, call, request string) (ended func(error)) {
	return r.begin(new(r.entry(ctx, call, request)))
}

func (r *Recorder) entry(ctx context.Context, call, request string) Entry {
	return Entry{
		ID: uuid.New().String(), Time: r.cfg.Clock().UTC(), By: r.cfg.By(ctx), From: host(ctx), Call: call, Request: request, Outcome: begun,
	}
}

// begin is Begin for an entry that may change until the call has ended.
func (r *Recorder) begin(e *Entry) (ended func(error)) {
	at := time.Now()
	write := r.write
	if e.Call == ballastv1.OperatorService_TransferLeadership_FullMethodName {
		write = r.writeBehind()
	}
	write(*e)
	return func(err error) {
		e.Outcome, e.TookMS = status.Code(err).String(), float64(time.Since(at).Microseconds())/1000
		if err != nil {
			e.Error = status.Convert(err).Message()
		}
		write(*e)
		r.cfg.Logger.Info("an operator's call", "by", e.By, "from", e.From, "call", e.Call, "request", clip(e.Request),
			"outcome", e.Outcome, "error", clip(e.Error))
	}
}

// write only logs a failure. It must not stop operators from acting, because they are the ones who
// free a full disk.
func (r *Recorder) write(e Entry) {
	r.report(e, r.cfg.Log.Append(e))
}

func (r *Recorder) report(e Entry, err error) {
	if err != nil {
		r.cfg.Logger.Error("an operator's call could not be written to the audit log",
			"by", e.By, "from", e.From, "call", e.Call, "outcome", e.Outcome, "error", err)
	}
}

// diskWait is how long a transfer of leadership waits for each of its lines.
const diskWait = 250 * time.Millisecond

// writeBehind returns a write for the remedy of a slow disk. It waits for diskWait at most. The
// lines then reach the disk later, in their order.
func (r *Recorder) writeBehind() func(Entry) {
	var last chan struct{}
	return func(e Entry) {
		previous, written := last, make(chan struct{})
		last = written
		r.cfg.Log.behind.Go(func() {
			defer close(written)
			if previous != nil {
				<-previous
			}
			r.write(e)
		})
		select {
		case <-written:
		case <-time.After(diskWait):
		}
	}
}

func host(ctx context.Context) string {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return ""
	}
	name, _, err := net.SplitHostPort(p.Addr.String())
	if err != nil {
		return p.Addr.String()
	}
	return name
}
