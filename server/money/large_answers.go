package money

import (
	"context"
	"runtime"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// An answer is large if it has more than largeAnswer bytes. UnsentBytes of those may wait for a
// caller to read them.
const (
	largeAnswer = 64 << 10
	UnsentBytes = 128 << 20
)

// LimitUnsent bounds the bytes of large answers to reads that wait for their callers. gRPC would
// keep any number of them. It needs Codec, and must come before options that look at answers.
func LimitUnsent(bytes int64) grpc.ServerOption {
	unsent := newPlaces(bytes)
	return grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		answer, err := handle(ctx, request)
		if err != nil || !answersRead(answer) {
			return answer, err
		}
		m := answer.(proto.Message)
		size := proto.Size(m)
		if size <= largeAnswer {
			return answer, nil
		}
		release, ok := unsent.TryTake(access.Caller(ctx), int64(size))
		if !ok {
			return nil, busy("too many large answers are waiting to be read: finish reading the answers that you asked for, then try again")
		}
		data, err := proto.MarshalOptions{UseCachedSize: true}.MarshalAppend(make([]byte, 0, size), m)
		if err != nil {
			release()
			return nil, err
		}
		// If the connection breaks, gRPC drops the buffer and does not give it back.
		runtime.AddCleanup(&data[0], func(release func()) { release() }, release)
		return unsentAnswer{mem.NewBuffer(&data, whenSent(release))}, nil
	})
}

// answersRead reports whether an answer is that of a read, which may be refused afterwards.
func answersRead(answer any) bool {
	switch answer.(type) {
	case interface{ GetState() *ballastv1.ReadState }, *ballastv1.FilterStatementResponse:
		return true
	}
	return false
}

// unsentAnswer is an encoded answer.
type unsentAnswer struct{ mem.Buffer }

// whenSent is called when gRPC gives a buffer back. It implements mem.BufferPool.
type whenSent func()

// Get implements mem.BufferPool.
func (whenSent) Get(length int) *[]byte { return new(make([]byte, length)) }

// Put implements mem.BufferPool.
func (sent whenSent) Put(*[]byte) { sent() }

// busy returns the failure of a call that has found no place.
func busy(format string, args ...any) *outcome.Failure {
	f := outcome.Retryable(format, args...)
	f.Code = codes.ResourceExhausted
	return f
}
