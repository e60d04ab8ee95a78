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

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// recordedConn is a connection that never waits.
type recordedConn struct {
	net.Conn
	in    io.Reader
	out   bytes.Buffer
	local net.Addr
}

func (c *recordedConn) Read(b []byte) (int, error)  { return c.in.Read(b) }
func (c *recordedConn) Write(b []byte) (int, error) { return c.out.Write(b) }
func (c *recordedConn) LocalAddr() net.Addr         { return c.local }

func clientHello(t *testing.T) []byte {
	hello := &recordedConn{in: new(bytes.Buffer)}
	config := &tls.Config{ServerName: "localhost", CurvePreferences: []tls.CurveID{tls.X25519}}
	_ = tls.Client(hello, config).HandshakeContext(t.Context()) // it ends after the hello
	return hello.out.Bytes()
}

// connectToPort returns both ends of a connection to a member's port.
func connectToPort(t *testing.T) (caller, accepted net.Conn) {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	if caller, err = net.Dial("tcp", socket.Addr().String()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { caller.Close() })
	if accepted, err = connlimit.New(socket, "http", 16, hclog.NewNullLogger()).Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { accepted.Close() })
	return caller, accepted
}

// failHandshake returns the reported cause, and the number of bytes that the server has sent.
func failHandshake(t *testing.T, local net.Addr, received []byte) (cause callfailures.Cause, sent int) {
	server := newIssuer(t).store(tlsauth.Member, "n1").Server(nil, func(_ net.Conn, why error) { cause, _ = callfailures.Of(why, "") })
	conn := &recordedConn{in: bytes.NewReader(received), local: local}
	_, _, _ = server.ServerHandshake(conn)
	return cause, conn.out.Len()
}

func TestNothingIsSignedForACallerThatHasLeft(t *testing.T) {
	const alertBytes = 7
	caller, accepted := connectToPort(t)
	if _, sent := failHandshake(t, accepted.LocalAddr(), clientHello(t)); sent <= alertBytes {
		t.Errorf("a caller that waits got %d bytes", sent)
	}
	caller.Close()
	_, _ = io.Copy(io.Discard, accepted)
	if cause, sent := failHandshake(t, accepted.LocalAddr(), clientHello(t)); sent > alertBytes || cause != callfailures.Deadline {
		t.Errorf("a caller that has left got %d bytes, and counts as %q", sent, cause)
	}
}

type congestedPort struct{ net.Addr }

func (congestedPort) AwaitHandshake() bool { return true }
func (congestedPort) Congested() bool      { return true }

func TestACongestedPortBlamesOnlyCallersThatObject(t *testing.T) {
	if cause, _ := failHandshake(t, congestedPort{}, clientHello(t)); cause != callfailures.Overloaded {
		t.Errorf("a disconnect counts as %q", cause)
	}
	const unknownAuthority = "\x15\x03\x03\x00\x02\x02\x30"
	if cause, _ := failHandshake(t, congestedPort{}, append(clientHello(t), unknownAuthority...)); cause != callfailures.Handshake {
		t.Errorf("an alert counts as %q", cause)
	}
}

func TestOtherWorkRunsDuringABurstOfHandshakes(t *testing.T) {
	const callers = 1000
	server := newIssuer(t).store(tlsauth.Member, "n1").Server(nil, func(net.Conn, error) {})
	hello := clientHello(t)
	_, accepted := connectToPort(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))

	var all sync.WaitGroup
	var answered atomic.Int32
	for range callers {
		all.Go(func() {
			_, _, _ = server.ServerHandshake(&recordedConn{in: bytes.NewReader(hello), local: accepted.LocalAddr()})
			answered.Add(1)
		})
	}
	var most int32
	for seen := int32(0); seen < callers; runtime.Gosched() {
		now := answered.Load()
		most, seen = max(most, now-seen), now
	}
	all.Wait()
	if most > 24 { // Go's scheduler alone looks at a goroutine that has yielded after about 60 others
		t.Errorf("other work waited for %d of %d handshakes", most, callers)
	}
}
