package e2e

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// A member may have 1,024 open files, and strangers keep 300 idle connections at each of its five
// ports. Connections that were in use stay open, new ones get in, and replication goes on.
func TestIdleConnectionsLockNobodyOut(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{TLS: true, HTTP: true, Redis: true})
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	m := cluster.Member(3)
	limited := testbuild.Script(t, fmt.Sprintf(`ulimit -n 1024 && exec %q "$@"`, cluster.Binary()))
	must(t, m.Stop(ctx))
	m.SetProgram(limited)
	must(t, m.Start())
	must(t, m.WaitAnswers(ctx))
	files, err := cluster.Issue(tlsauth.Operator, "ann")
	must(t, err)

	before := connectToAllDoors(t, m, files)
	before(ctx)
	for _, address := range []string{m.ClientAddress, m.MemberAddress, m.OperatorAddress, m.HTTPAddress, m.RedisAddress} {
		var first net.Conn
		for i := range 300 {
			conn, err := net.Dial("tcp", address)
			must(t, err)
			defer conn.Close()
			if i == 0 {
				first = conn
			}
		}
		must(t, first.SetDeadline(time.Now().Add(patience)))
		_, err := io.Copy(io.Discard, first) // it ends when the port is full
		must(t, err)
	}
	before(ctx)
	connectToAllDoors(t, m, files)(ctx)
	s, err := m.Status(ctx)
	must(t, err)
	found := conditions.Of(s)
	if len(slices.DeleteFunc(slices.Clone(found), func(c conditions.Condition) bool { return !conditions.ConnectionsFull.Is(c) })) != 5 ||
		slices.ContainsFunc(found, conditions.OpenFilesLow.Is) || slices.ContainsFunc(found, conditions.Damaged.Is) {
		t.Errorf("want five full ports, enough open files and no damage: %v", found)
	}

	// The only other member has to connect again, and a write needs both.
	must(t, cluster.Member(1).Kill())
	must(t, cluster.Member(2).Kill())
	must(t, cluster.Member(2).Start())
	c, err := client.New(cluster.Endpoints(), client.WithTLS(files.CA, files.Certificate, files.Key))
	must(t, err)
	defer c.Close()
	_, err = c.CreateLedger(ctx, "usd", "USD", 2)
	must(t, err)
}

// connectToAllDoors returns a function that makes a call at each port for callers and operators. It
// fails the test if one of its connections was closed.
func connectToAllDoors(t *testing.T, m *testcluster.Member, files tlsauth.Files) (call func(context.Context)) {
	t.Helper()
	authority, err := os.ReadFile(files.CA)
	must(t, err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(authority)
	dial := func(address string) net.Conn {
		conn, err := tls.Dial("tcp", address, config)
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	var dials atomic.Int32
	c, err := client.New([]string{m.ClientAddress}, client.WithTLS(files.CA, files.Certificate, files.Key),
		client.WithDialOptions(grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			if address == m.ClientAddress {
				dials.Add(1)
			}
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		})))
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	redis, pages := resptest.Over(dial(m.RedisAddress)), []net.Conn{dial(m.HTTPAddress), dial(m.OperatorAddress)}
	return func(ctx context.Context) {
		t.Helper()
		_, err := redis.Do("PING")
		must(t, err)
		for _, conn := range pages {
			_, err := io.WriteString(conn, "GET /livez HTTP/1.1\r\nHost: ballast\r\n\r\n")
			must(t, err)
			answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
			must(t, err)
			must(t, answer.Body.Close())
		}
		dialed := dials.Load()
		must(t, testcluster.Until(ctx, "the member answers", func(ctx context.Context) error { return c.Operator().StatusOfAll(ctx)[0].Err }))
		if dialed > 0 && dials.Load() != dialed {
			t.Error("the gRPC connection was closed")
		}
	}
}
