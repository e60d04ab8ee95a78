package node

import (
	"context"
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestANameThatDoesNotResolveYetIsWaitedFor(t *testing.T) {
	missing := &net.OpError{Op: "listen", Err: &net.DNSError{Err: "no such host", IsNotFound: true}}
	stale := &net.OpError{Op: "listen", Err: os.NewSyscallError("bind", syscall.EADDRNOTAVAIL)}
	inUse := &net.OpError{Op: "listen", Err: os.NewSyscallError("bind", syscall.EADDRINUSE)}
	for _, c := range []struct {
		err, want          error
		lasts, stop, waits time.Duration
	}{
		{missing, nil, 30 * time.Second, time.Hour, 30 * time.Second},
		{stale, nil, 30 * time.Second, time.Hour, 30 * time.Second},
		{missing, missing, time.Hour, time.Hour, resolveTimeout + resolveRetry},
		{missing, context.DeadlineExceeded, time.Hour, time.Millisecond, time.Millisecond},
		{inUse, inUse, time.Hour, time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.stop)
			defer cancel()
			start := time.Now()
			_, err := retryUnresolved(ctx, hclog.NewNullLogger(), func() (*listeners, error) {
				if time.Since(start) < c.lasts {
					return nil, c.err
				}
				return &listeners{}, nil
			})
			if !errors.Is(err, c.want) || time.Since(start) != c.waits {
				t.Errorf("%v for %v: got %v after %v, want %v after %v", c.err, c.lasts, err, time.Since(start), c.want, c.waits)
			}
		})
	}
}
