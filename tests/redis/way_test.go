package redis

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/relay"
)

// way relays the connections of one client to the first member of a list that runs. It records the
// traffic and can hold replies back.
type way struct {
	address *net.TCPAddr
	ended   atomic.Int64 // connections

	mu                      sync.Mutex
	mark                    []byte // of the next message whose reply is held back
	sent, replies, withheld []byte
}

func newWay(t *testing.T, members []string) *way {
	w := &way{}
	w.address = relay.Start(t, relay.To("tcp", members...), w.serve)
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

func (w *way) serve(caller, member net.Conn) {
	silent := false
	messages := w.filter(func(message []byte) bool {
		w.sent = append(w.sent, message...)
		if w.mark != nil && bytes.Contains(bytes.ToLower(message), w.mark) {
			w.mark, silent = nil, true
		}
		return true
	})
	replies := w.filter(func(reply []byte) bool {
		if silent {
			w.withheld = append(w.withheld, reply...)
		} else {
			w.replies = append(w.replies, reply...)
		}
		return !silent
	})
	relay.Copy(caller, member, messages, replies)
	w.ended.Add(1)
}

// filter passes what allow accepts, and the end of the connection. allow runs under the lock.
func (w *way) filter(allow func([]byte) bool) relay.Filter {
	return func(piece []byte, pass func()) bool {
		w.mu.Lock()
		allowed := len(piece) == 0 || allow(piece)
		w.mu.Unlock()
		if allowed {
			pass()
		}
		return true
	}
}
