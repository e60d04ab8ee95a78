package redis

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// surroundings say what happens to the calls of a round.
type surroundings int

const (
	quiet    surroundings = iota // nothing: programs run as they are, without ids in their keys
	unsteady                     // members may die
	allLate                      // the first reply to each call is held back
	mainLate                     // the first reply to the main call of the case is held back
)

// errDisturbed ends a quiet round that was not quiet, as when a busy machine causes an election.
// A member may then leave an outcome open. It may also forward a call again and give the answer
// for a repeat, although the client sent the call once.
var errDisturbed = errors.New("the round was disturbed")

// round is one run of a case, on accounts of its own. After an error it skips the remaining steps.
//
// In its calls "@" stands for the round's name. "#x" after a key stands for the id "@-x", which
// quiet rounds leave out.
type round struct {
	*bank
	in            surroundings
	name          string
	caller, rival *caller
	err           error
}

var idMark = regexp.MustCompile(`#(\w+)`)

func (r *round) expand(text string) string {
	id := "?id=@-$1"
	if r.in == quiet {
		id = ""
	}
	return strings.ReplaceAll(idMark.ReplaceAllString(text, id), "@", r.name)
}

// holdBack withholds the next reply to this call; for a transaction, the reply to EXEC.
func (r *round) holdBack(c *caller, text string) {
	if parse(text).Transaction != nil {
		c.holdBack("\r\nexec\r\n")
	} else {
		c.holdBack(r.name)
	}
}

// ask repeats a call, as a program does, until it has a value or a refusal.
func (r *round) ask(c *caller, text string) (a answer, err error) {
	text = r.expand(text)
	if r.in == allLate {
		r.holdBack(c, text)
	}
	err = testcluster.Until(r.ctx, text, func(context.Context) error {
		switch a = c.send(r.ctx, parse(text)); {
		case r.in == quiet && a.Lost != "":
			return testcluster.Final(errors.New(a.String()))
		case r.in == quiet && a.open():
			return testcluster.Final(fmt.Errorf("%w: %s: %s", errDisturbed, text, a))
		case a.open(), a.loading():
			if a.loading() {
				c.sawLoading.Add(1)
			}
			return errors.New(a.String())
		case r.in != unsteady && c.missed():
			return testcluster.Final(errors.New("the reply was not held back"))
		}
		return nil
	})
	return a, err
}

// call checks the answer to a call. If replies can be lost, ifRepeated is right too.
func (r *round) call(text, want string, ifRepeated ...string) {
	if r.err != nil {
		return
	}
	var got answer
	got, r.err = r.ask(r.caller, text)
	switch {
	case r.err != nil, got.is(want):
	case !slices.ContainsFunc(ifRepeated, got.is):
		r.err = fmt.Errorf("%s: got %s, want %s", r.expand(text), got, want)
	case r.in == quiet:
		r.err = fmt.Errorf("%w: %s: got %s, want %s", errDisturbed, r.expand(text), got, want)
	}
}

// main is call for the step at which a lost reply matters most. Each case has one.
func (r *round) main(text, want string, ifRepeated ...string) {
	if r.in == mainLate {
		r.holdBack(r.caller, text)
	}
	r.call(text, want, ifRepeated...)
}

// race makes two calls at once, by two clients. One must win and the other must lose.
func (r *round) race(first, second, won, lost string) {
	if r.err != nil {
		return
	}
	var a, b answer
	var errA, errB error
	var both sync.WaitGroup
	both.Go(func() { a, errA = r.ask(r.caller, first) })
	both.Go(func() { b, errB = r.ask(r.rival, second) })
	both.Wait()
	if b.is(won) {
		a, b = b, a
	}
	if r.err = errors.Join(errA, errB); r.err == nil && (!a.is(won) || !b.is(lost)) {
		r.err = fmt.Errorf("%s and its rival: got %s and %s, want %s and %s", r.expand(first), a, b, won, lost)
	}
}

// until is a step that waits for a condition.
func (r *round) until(what string, holds func(context.Context) error) {
	if r.err == nil {
		r.err = testcluster.Until(r.ctx, r.expand(what), holds)
	}
}

// create opens an empty account with the Go client.
func (r *round) create(account, ledger string) {
	if r.err == nil {
		_, r.err = r.direct.CreateAccount(r.ctx, r.expand(account), ledger, client.Limits{})
	}
}

// balance reads an account with the Go client.
func (r *round) balance(account string) (posted, held int64) {
	r.until(account+" is read", func(ctx context.Context) error {
		a, err := r.direct.Account(ctx, r.expand(account))
		posted, held = a.GetPosted(), a.GetHeld()
		return err
	})
	return posted, held
}

// books checks what is posted and held on an account, whatever the Redis client was told.
func (r *round) books(account string, posted, held int64) {
	if p, h := r.balance(account); r.err == nil && (p != posted || h != held) {
		r.err = fmt.Errorf("%s: %d posted and %d held, want %d and %d", r.expand(account), p, h, posted, held)
	}
}
