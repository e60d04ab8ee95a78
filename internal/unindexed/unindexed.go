// Package unindexed describes the failure of a call that needs the index of ended holds while the
// members are building it. Such a call must not delay the calls that travel with it.
package unindexed

import (
	"context"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Reason marks that failure, together with the code UNAVAILABLE. It is the only reason for which
// clients up to 0.8.0 retry each call of a shared request alone.
const Reason = ballastv1.Reason_REASON_MEMORY_LOW

// Is reports whether a failure is of this kind.
func Is(code codes.Code, reason ballastv1.Reason) bool {
	return code == codes.Unavailable && reason == Reason
}

type noRetryKey struct{}

// WithoutRetry returns a context in which the Go client returns this failure at once. A door uses
// it where the answers to other calls wait for the answer to this call.
func WithoutRetry(ctx context.Context) context.Context {
	return context.WithValue(ctx, noRetryKey{}, true)
}

// Retries reports whether the Go client retries after this failure.
func Retries(ctx context.Context) bool { return ctx.Value(noRetryKey{}) == nil }
