package connlimit

import (
	"container/list"
	"time"
)

// queue orders the connections that wait for their server. Hosts take turns. A host's newest
// connection goes first, because its caller has the most time left. Listener.mu guards the queue.
type queue struct {
	length int
	byHost map[string]*hostQueue
	turns  list.List // of *hostQueue, the next one first
}

// hostQueue has at least one connection.
type hostQueue struct {
	conns list.List // of *Conn, the oldest first
	turn  *list.Element
}

func (q *queue) push(c *Conn) {
	h := q.byHost[c.host]
	if h == nil {
		h = &hostQueue{}
		h.turn = q.turns.PushBack(h)
		q.byHost[c.host] = h
	}
	c.queued = h.conns.PushBack(c)
	q.length++
}

// nextHost returns the host whose turn it is. The queue must not be empty.
func (q *queue) nextHost() *hostQueue {
	h := q.turns.Front().Value.(*hostQueue)
	q.turns.MoveToBack(h.turn)
	return h
}

func (q *queue) lengthOf(host string) int {
	if h := q.byHost[host]; h != nil {
		return h.conns.Len()
	}
	return 0
}

// remove reports whether the connection was in the queue.
func (q *queue) remove(c *Conn) bool {
	if c.queued == nil {
		return false
	}
	h := q.byHost[c.host]
	h.conns.Remove(c.queued)
	c.queued = nil
	q.length--
	if h.conns.Len() == 0 {
		q.turns.Remove(h.turn)
		delete(q.byHost, c.host)
	}
	return true
}

// last returns the connection that would be served last. The queue must not be empty.
func (q *queue) last() *Conn {
	longest := q.turns.Front().Value.(*hostQueue)
	for turn := longest.turn.Next(); turn != nil; turn = turn.Next() {
		if h := turn.Value.(*hostQueue); h.conns.Len() >= longest.conns.Len() {
			longest = h
		}
	}
	return longest.oldest()
}

// waited returns for how long a connection has been in the queue.
func (c *Conn) waited() time.Duration { return time.Duration(c.listener.now() - c.lastCall.Load()) }

func (h *hostQueue) oldest() *Conn { return h.conns.Front().Value.(*Conn) }
func (h *hostQueue) newest() *Conn { return h.conns.Back().Value.(*Conn) }
