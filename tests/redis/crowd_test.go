package redis

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
)

const (
	crowd        = 100 // callers for each library
	crowdCredits = 100_000_000
)

// sharedKey is a balance from which all callers of a library take credits.
type sharedKey struct {
	*round
	callers, calls atomic.Int64 // that have taken credits
	answers        sync.Map
}

// crowdWhileLeaderIsKilled has half the callers at the leader and half at a follower. Each call
// must be counted once, and must be told a balance that no other call is told.
func crowdWhileLeaderIsKilled(b *bank) {
	var keys []*sharedKey
	var over atomic.Bool
	ready, allReady := context.WithCancel(b.ctx)
	defer allReady()
	for _, l := range b.libraries {
		clients := []*caller{b.connect(l, patient, b.leader), b.connect(l, patient, b.follower)}
		key := &sharedKey{round: b.newRound("crowd", unsteady, clients[0])}
		keys = append(keys, key)
		for number := range crowd {
			b.start(func() error { return key.use(clients[number%2], number, ready.Done(), &over) })
		}
	}
	for _, key := range keys {
		b.await("all callers use "+key.name, func(context.Context) error {
			if n := key.callers.Load(); n < crowd {
				return fmt.Errorf("only %d do", n)
			}
			return nil
		})
	}
	allReady()
	for _, key := range keys {
		key.caller.holdBack(key.name) // so that each library is sure to lose a reply
	}
	for _, key := range keys {
		b.await("a caller of "+key.name+" waits for the leader", key.caller.holding)
	}
	b.killLeader()
	over.Store(true)
	b.finish()
	for _, key := range keys {
		key.books("@", crowdCredits-3*key.calls.Load(), 0)
		must(b.t, key.err)
		b.note(key.caller.library, "%d callers made %d calls on one key; each counted once", crowd, key.calls.Load())
	}
}

// use takes credits until over is set, and then once more. If the key is missing, it fills it.
func (k *sharedKey) use(c *caller, number int, ready <-chan struct{}, over *atomic.Bool) error {
	for n, last := 0, false; !last; n++ {
		last = over.Load()
		take := fmt.Sprintf("credits.lua credits:@#%d_%d , 3", number, n)
		got, err := k.ask(c, take)
		if n == 0 && got.is("[0,0,0]") {
			if _, err = k.ask(c, fmt.Sprintf("SET credits:@ %d EX 600 NX", crowdCredits)); err == nil {
				got, err = k.ask(c, take)
			}
		}
		if err != nil {
			return err
		}
		if _, twice := k.answers.LoadOrStore(got.String(), nil); twice || !got.is("[...,1,1]") {
			return fmt.Errorf("%s: got %s, want a success with a new balance", k.expand(take), got)
		}
		if k.calls.Add(1); n == 0 {
			k.callers.Add(1)
			<-ready // otherwise fast libraries leave no processor for the others to start
		}
	}
	return nil
}
