package metrics

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// helloTimeout bounds the wait for the first bytes of a connection, as gRPC does for its handshake.
const helloTimeout = 10 * time.Second

// Splitter separates gRPC and HTTP/1 connections to one address by the caller's first bytes.
// Without TLS, gRPC begins with the HTTP/2 preface. With TLS, the caller's hello lists its
// protocols: gRPC clients offer only h2, and all others also http/1.1 or nothing.
type Splitter struct {
	from   net.Listener
	tls    bool
	logger hclog.Logger

	grpc, http *subListener
	ended      context.Context
	end        context.CancelFunc
	running    sync.WaitGroup
}

// Split starts to separate the connections that from accepts, until Close. tls: connections are
// encrypted. A caller that does not use TLS then goes to the gRPC side, which refuses it with a
// reason.
func Split(from net.Listener, tls bool, logger hclog.Logger) *Splitter {
	s := &Splitter{from: from, tls: tls, logger: logger}
	s.ended, s.end = context.WithCancel(context.Background())
	s.grpc, s.http = s.half(), s.half()
	s.running.Go(s.accept)
	return s
}

// GRPC returns the listener for a gRPC server.
func (s *Splitter) GRPC() net.Listener { return s.grpc }

// HTTP returns the listener for an HTTP server.
func (s *Splitter) HTTP() net.Listener { return s.http }

// Close closes both sides and the address, and waits. Connections that were already accepted
// continue.
func (s *Splitter) Close() error {
	s.end()
	err := s.from.Close()
	s.running.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (s *Splitter) accept() {
	defer s.end()
	for {
		conn, err := s.from.Accept()
		if err != nil {
			var passing net.Error
			if s.ended.Err() == nil && errors.As(err, &passing) && passing.Timeout() {
				continue
			}
			if s.ended.Err() == nil {
				s.logger.Error("the operator address accepts no more connections", "error", err)
			}
			return
		}
		s.running.Go(func() { s.hand(conn) })
	}
}

// hand reads the beginning of a connection and passes it to its side.
func (s *Splitter) hand(conn net.Conn) {
	stop := context.AfterFunc(s.ended, func() { _ = conn.Close() })
	heard := &replayConn{Conn: conn}
	side, err := s.listen(heard)
	if !stop() || err != nil {
		_ = conn.Close() // it sent nothing that could be answered
		return
	}
	select {
	case side.conns <- heard:
	case <-side.closed.Done():
		_ = conn.Close()
	}
}

// listen reads a caller's first bytes and returns the side for it.
func (s *Splitter) listen(conn *replayConn) (*subListener, error) {
	if err := conn.SetReadDeadline(time.Now().Add(helloTimeout)); err != nil {
		return nil, err
	}
	side, err := s.choose(conn)
	return side, errors.Join(err, conn.SetReadDeadline(time.Time{}))
}

const (
	tlsRecord  = 0x16 // first byte of a TLS hello
	http2Start = "PR" // beginning of the HTTP/2 preface; no HTTP/1 method served here begins with it
)

func (s *Splitter) choose(conn *replayConn) (*subListener, error) {
	first, err := conn.peek(len(http2Start))
	switch {
	case err != nil:
		return nil, err
	case first[0] == tlsRecord && s.tls && !onlyHTTP2(conn):
		return s.http, nil
	case first[0] == tlsRecord || s.tls || string(first) == http2Start:
		return s.grpc, nil
	}
	return s.http, nil
}

var errHeard = errors.New("heard enough")

// onlyHTTP2 reads a TLS hello and reports whether it offers HTTP/2 and no other version. An
// unreadable hello goes to gRPC, which refuses it.
func onlyHTTP2(conn *replayConn) bool {
	answer := true
	conn.recording = true
	config := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		answer = slices.Contains(hello.SupportedProtos, "h2") && !slices.Contains(hello.SupportedProtos, "http/1.1")
		return nil, errHeard
	}}
	_ = tls.Server(readOnlyConn{conn}, config).Handshake() // ends with errHeard, or with an error that the real handshake will find too
	conn.rewind()
	return answer
}

// replayConn is a connection whose first bytes can be read twice.
type replayConn struct {
	net.Conn
	unread    []byte // bytes to read again
	recording bool
	heard     []byte // bytes read while recording
}

// Read implements net.Conn.
func (r *replayConn) Read(b []byte) (n int, err error) {
	if len(r.unread) > 0 {
		n = copy(b, r.unread)
		r.unread = r.unread[n:]
	} else {
		n, err = r.Conn.Read(b)
	}
	if r.recording {
		r.heard = append(r.heard, b[:n]...)
	}
	return n, err
}

// peek returns the first n bytes without consuming them.
func (r *replayConn) peek(n int) ([]byte, error) {
	b := make([]byte, n)
	if _, err := io.ReadFull(r.Conn, b); err != nil {
		return nil, err
	}
	r.unread = b
	return b, nil
}

// rewind makes everything that was recorded readable again.
func (r *replayConn) rewind() {
	r.unread = append(r.heard, r.unread...)
	r.recording, r.heard = false, nil
}

// readOnlyConn is a connection that ignores writes, so that a hello can be read without an answer.
type readOnlyConn struct{ *replayConn }

// Write implements net.Conn.
func (readOnlyConn) Write(b []byte) (int, error) { return len(b), nil }

// subListener is the listener of one side.
type subListener struct {
	conns   chan net.Conn
	address net.Addr
	closed  context.Context
	close   context.CancelFunc
}

func (s *Splitter) half() *subListener {
	h := &subListener{conns: make(chan net.Conn), address: s.from.Addr()}
	h.closed, h.close = context.WithCancel(s.ended)
	return h
}

// Accept implements net.Listener.
func (h *subListener) Accept() (net.Conn, error) {
	select {
	case conn := <-h.conns:
		return conn, nil
	case <-h.closed.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. It closes only this side.
func (h *subListener) Close() error {
	h.close()
	return nil
}

// Addr implements net.Listener.
func (h *subListener) Addr() net.Addr { return h.address }
