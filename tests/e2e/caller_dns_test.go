package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/netns"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// countConnections closes each connection to an address at once, so that its caller connects again.
func countConnections(t *testing.T, address string) *atomic.Int64 {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	count := new(atomic.Int64)
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			count.Add(1)
			conn.Close()
		}
	}()
	return count
}

func TestCallersNeedOneNameServerAndRememberAddressesOnlyWithTLS(t *testing.T) {
	t.Parallel()
	// The system waits so long for a dead server that the test cannot pass by waiting.
	if !netns.EnterWithResolver(t, "nameserver 127.0.2.1\nnameserver 127.0.2.2\noptions timeout:30\n") {
		return
	}
	plain, err := client.New([]string{"n1.bank.test:7401"})
	must(t, err)
	defer plain.Close()
	secure, err := client.New([]string{"n2.bank.test:7401"}, client.WithTransportCredentials(credentials.NewTLS(&tls.Config{})))
	must(t, err)
	defer secure.Close()
	fromPlain, fromSecure := countConnections(t, "127.0.1.1:7401"), countConnections(t, "127.0.1.2:7401")
	callUntil := func(t *testing.T, c *client.Client, what string, holds func(error) bool) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
		defer cancel()
		must(t, testcluster.Until(ctx, what, func(ctx context.Context) error {
			if _, err := c.Operator().LeaderStatus(ctx); !holds(err) {
				return fmt.Errorf("the call ended with %v", err)
			}
			return nil
		}))
	}

	t.Run("the first name server is silent", func(t *testing.T) {
		serveNames(t, "127.0.2.1").Store(true)
		serveNames(t, "127.0.2.2")
		callUntil(t, plain, "a connection without TLS", func(error) bool { return fromPlain.Load() > 0 })
		callUntil(t, secure, "a connection with TLS", func(error) bool { return fromSecure.Load() > 0 })
	})
	t.Run("both name servers are gone", func(t *testing.T) {
		callUntil(t, plain, "the look-up fails", func(err error) bool { return strings.Contains(fmt.Sprint(err), "lookup n1.bank.test") })
		before := fromSecure.Load()
		callUntil(t, secure, "connections to the old address", func(error) bool { return fromSecure.Load() > before+1 })
	})
}
