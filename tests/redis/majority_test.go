package redis

import (
	"context"
	"errors"
	"fmt"
)

// noMajority leaves one follower alone. Each form of call must get LOADING, which promises that
// nothing was done. When the other members are back, the same clients go on.
func noMajority(b *bank) {
	type attempt struct {
		form
		waits, givesUp *round
	}
	once := settings{Seconds: patient.Seconds, Once: true}
	var attempts []attempt
	for _, l := range b.libraries {
		for _, f := range forms {
			a := attempt{f, b.funded("waits", b.connect(l, patient, b.follower)), b.funded("gives-up", b.connect(l, once, b.follower))}
			must(b.t, errors.Join(a.waits.err, a.givesUp.err))
			attempts = append(attempts, a)
		}
	}
	for _, m := range b.cluster.Members {
		if m != b.follower {
			must(b.t, m.Kill())
		}
	}
	// Until the member notices that it is alone, OUTCOME_UNKNOWN is a right answer too.
	probe := b.connect(b.libraries[0], once, b.follower)
	b.await("the member is alone", func(context.Context) error {
		if got := probe.send(b.ctx, parse("DECRBY balance:none 1")); !got.loading() {
			return errors.New(got.String())
		}
		return nil
	})

	for _, a := range attempts {
		b.start(func() error {
			a.waits.call(a.call, a.want)
			return a.waits.err
		})
		b.start(func() error {
			got := a.givesUp.caller.send(b.ctx, a.withoutID(a.givesUp))
			// If a command's time ends in the middle of a try, its outcome is unknown. The member
			// also closes its connections every few seconds.
			for got.open() && b.ctx.Err() == nil {
				got = a.givesUp.caller.send(b.ctx, a.withoutID(a.givesUp))
			}
			if !got.loading() {
				return fmt.Errorf("%s, %s: got %s, want LOADING", a.givesUp.name, a.name, got)
			}
			return nil
		})
	}
	for _, a := range attempts {
		for _, r := range []*round{a.waits, a.givesUp} {
			b.await(r.name+" gets LOADING", func(context.Context) error {
				if r.caller.count("-LOADING ").passed == 0 {
					return errors.New("no such reply has come")
				}
				return nil
			})
		}
	}
	must(b.t, b.cluster.StartAll())
	b.finish()

	for _, a := range attempts {
		a.waits.books("@", 999, 0)
		a.givesUp.books("@", 1000, 0)
		must(b.t, errors.Join(a.waits.err, a.givesUp.err))
		if a.name == "command" {
			wentOn(b, a.waits.caller)
		}
	}
}

// wentOn checks that a library hid LOADING from the program for as long as its retries lasted.
func wentOn(b *bank, c *caller) {
	// A connection that the member closes uses up a retry too.
	loading, seen := c.count("-LOADING ").passed, int(c.sawLoading.Load())
	if seen > (loading+int(c.ended.Load()))/(c.library.loadingRetries+1) {
		b.t.Errorf("%s has %d retries, but returned %d errors for %d LOADING", c.library.name, c.library.loadingRetries, seen, loading)
	}
	b.note(c.library, "a command got %d LOADING, of which the program saw %d; then it moved once", loading, seen)
}
