package money

import (
	"container/list"
	"context"
	"sync"
)

// order lets the requests of a stream take turns in the order in which they have joined.
type order struct {
	mu      sync.Mutex
	waiting list.List // of channels; the first one is closed
}

// turn is a request's place in an order.
type turn struct {
	order *order
	place *list.Element
	first chan struct{}
}

// isFree reports whether all requests that have joined have left.
func (o *order) isFree() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.waiting.Len() == 0
}

// join returns the last place. The caller must leave it.
func (o *order) join() turn {
	o.mu.Lock()
	defer o.mu.Unlock()
	first := make(chan struct{})
	if o.waiting.Len() == 0 {
		close(first)
	}
	return turn{o, o.waiting.PushBack(first), first}
}

// wait waits until all earlier requests have left.
func (t turn) wait(ctx context.Context) error {
	select {
	case <-t.first:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// leave ends a turn, or gives up a place before its turn has come.
func (t turn) leave() {
	o := t.order
	o.mu.Lock()
	defer o.mu.Unlock()
	if next := t.place.Next(); next != nil && t.place == o.waiting.Front() {
		first, _ := next.Value.(chan struct{})
		close(first)
	}
	o.waiting.Remove(t.place)
}
