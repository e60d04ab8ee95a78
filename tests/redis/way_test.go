package redis

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"testing"
)

// way relays the connections of one client to the first member of a list that runs. It records the
// traffic and can hold replies back.
type way struct {
	address  *net.TCPAddr
	members  []string
	relaying sync.WaitGroup

	mu                      sync.Mutex
	mark                    []byte // of the next message whose reply is held back
	sent, replies, withheld []byte
}

func newWay(t *testing.T, members []string) *way {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	w := &way{address: listener.Addr().(*net.TCPAddr), members: members}
	w.relaying.Go(func() {
		for {
			caller, err := listener.Accept()
			if err != nil {
				return
			}
			w.relaying.Go(func() { w.relay(t.Context(), caller) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		w.relaying.Wait()
	})
	return w
}

// holdBack withholds the reply to the next message that contains mark, which is in lower case. That
// connection stays silent until the client gives up or the member dies.
func (w *way) holdBack(mark string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.mark = []byte(mark)
}

// missed reports whether the message that holdBack waits for has not come.
func (w *way) missed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.mark != nil
}

// holding returns an error until a reply was held back.
func (w *way) holding(context.Context) error {
	if w.count("\r\n").withheld == 0 {
		return errors.New("no reply was held back")
	}
	return nil
}

// counts says how often a text was sent by the client, passed to it, and held back.
type counts struct{ sent, passed, withheld int }

func (w *way) count(text string) counts {
	w.mu.Lock()
	defer w.mu.Unlock()
	in := func(traffic []byte) int { return bytes.Count(traffic, []byte(text)) }
	return counts{in(w.sent), in(w.replies), in(w.withheld)}
}

func (w *way) dial() (conn net.Conn, err error) {
	for _, member := range w.members {
		if conn, err = net.Dial("tcp", member); err == nil {
			break
		}
	}
	return conn, err
}

func (w *way) relay(ctx context.Context, caller net.Conn) {
	defer caller.Close()
	member, err := w.dial()
	if err != nil {
		return // the caller sees its connection end
	}
	defer member.Close()
	defer context.AfterFunc(ctx, func() { caller.Close(); member.Close() })()
	silent := false
	w.relaying.Go(func() {
		defer member.Close()
		w.pass(caller, member, func(message []byte) bool {
			w.sent = append(w.sent, message...)
			if w.mark != nil && bytes.Contains(bytes.ToLower(message), w.mark) {
				w.mark, silent = nil, true
			}
			return true
		})
	})
	w.pass(member, caller, func(reply []byte) bool {
		if silent {
			w.withheld = append(w.withheld, reply...)
		} else {
			w.replies = append(w.replies, reply...)
		}
		return !silent
	})
}

// pass copies what allow accepts, until one side ends. allow runs under the lock.
func (w *way) pass(from, to net.Conn, allow func([]byte) bool) {
	buffer := make([]byte, 16<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		w.mu.Lock()
		allowed := allow(buffer[:n])
		w.mu.Unlock()
		if allowed {
			if _, err := to.Write(buffer[:n]); err != nil {
				return
			}
		}
	}
}
