package tlsauth_test

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

// recordedConn is a connection that never waits.
type recordedConn struct {
	net.Conn
	in  io.Reader
	out bytes.Buffer
}

func (c *recordedConn) Read(b []byte) (int, error)  { return c.in.Read(b) }
func (c *recordedConn) Write(b []byte) (int, error) { return c.out.Write(b) }

func TestOtherWorkRunsDuringABurstOfHandshakes(t *testing.T) {
	const callers = 1000
	server := newIssuer(t).store(tlsauth.Member, "n1").Server(func(net.Conn, error) {})
	hello := &recordedConn{in: new(bytes.Buffer)}
	config := &tls.Config{ServerName: "localhost", CurvePreferences: []tls.CurveID{tls.X25519}}
	_ = tls.Client(hello, config).HandshakeContext(t.Context()) // it ends after the hello
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))

	var all sync.WaitGroup
	var answered atomic.Int32
	for range callers {
		all.Go(func() {
			_, _, _ = server.ServerHandshake(&recordedConn{in: bytes.NewReader(hello.out.Bytes())})
			answered.Add(1)
		})
	}
	var most int32
	for seen := int32(0); seen < callers; runtime.Gosched() {
		now := answered.Load()
		most, seen = max(most, now-seen), now
	}
	all.Wait()
	if most > callers/4 {
		t.Errorf("other work waited for %d of %d handshakes", most, callers)
	}
}
