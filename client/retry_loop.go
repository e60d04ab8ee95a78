package client

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/ownmember"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// callFunc makes one call to one member. It must respect ctx.
type callFunc func(ctx context.Context, l *link) error

// attempt is an asker that keeps to its time limit by itself.
type attempt func(ctx context.Context, l *link, within time.Duration) error

// watched gives each try a deadline, and ends the try early if another member can answer.
func (ask callFunc) watched(stale bool) attempt {
	return func(ctx context.Context, l *link, within time.Duration) error {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		return l.watchdog(stale).guard(ctx, func(ctx context.Context) error { return ask(ctx, l) })
	}
}

// wholeTime lets one try use all the remaining time. The watchdog ends a try at a silent member.
func wholeTime(left time.Duration) time.Duration { return left }

// read repeats a read until a member answers or the time is over. Reads change nothing, so any
// failure may be followed by another try. A stale read goes to any member, a linearizable one to
// the presumed leader. A member that works on a long answer can finish it.
func (c *Client) read(ctx context.Context, stale bool, ask callFunc) error {
	return c.ask(ctx, stale, ask.watched(stale), wholeTime, isNotFinal)
}

func isNotFinal(f *failure) bool { return !f.final() }

// change asks the leader to change the cluster itself. Such a change has no id, so it is tried
// again only if the last try certainly did nothing: the member said so, or it was never sent.
func (c *Client) change(ctx context.Context, ask callFunc) error {
	try := func(left time.Duration) time.Duration { return min(left, longestChange) }
	var receiver peer.Peer
	traced := func(ctx context.Context, l *link, within time.Duration) error {
		receiver = peer.Peer{}
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		if err := l.forLeader.guard(ctx, l.awaitConnection); err != nil { // once it is sent, a change cannot move
			return err
		}
		return ask(context.WithValue(ctx, receiverKey{}, &receiver), l)
	}
	return c.ask(ctx, false, traced, try, func(f *failure) bool {
		return !f.final() && (!f.maybe || receiver.Addr == nil)
	})
}

// repeat is change for requests that are harmless when done twice. It also tries again if the last
// try may have taken effect.
func (c *Client) repeat(ctx context.Context, ask callFunc) error {
	return c.ask(ctx, false, ask.inOneCluster().watched(false), tryTimeout, isNotFinal)
}

// await asks the leader for something that takes long and may be asked for again. One try may use
// all the remaining time. If the member itself reports a failure, await stops, unless nothing was
// attempted.
func (c *Client) await(ctx context.Context, ask callFunc) error {
	return c.ask(ctx, false, ask.watched(false), wholeTime, func(f *failure) bool {
		return !f.final() && !(f.fromMember && f.maybe)
	})
}

// ask tries one member after the other while again allows it. It asks the presumed leader, or any
// member if the answer may be stale. try says how much of the remaining time one try may use. Every
// error contains a *StatusError.
func (c *Client) ask(ctx context.Context, stale bool, ask attempt, try func(time.Duration) time.Duration, again func(*failure) bool) error {
	target := c.directory.leader
	if stale {
		target = c.directory.any
	}
	if stale && ownmember.IsOnly(ctx) {
		target = func() string { return c.directory.seeds[0] }
		again = func(*failure) bool { return false }
	}
	deadline := c.deadline(ctx)
	last := lastTry(deadline)
	var way retryState
	var report *failure
	for {
		endpoint := target()
		f := c.askOne(ctx, endpoint, stale, ask, try(time.Until(deadline)))
		if f == nil {
			c.scout.start()
			return nil
		}
		if report = preferredError(report, f); !again(f) {
			if !f.fromMember { // the member did not answer: the next call starts with another one
				c.directory.leave(endpoint)
			}
			return f.asError()
		}
		if f.delaysOthers(ctx) || c.over(ctx, deadline) || !sleep(ctx, c.closing, c.react(f, &way), last) {
			return c.explain(ctx, report.asError())
		}
	}
}

// askOne makes one try at one member.
func (c *Client) askOne(ctx context.Context, endpoint string, stale bool, ask attempt, within time.Duration) *failure {
	l, f := c.linkIn(c.boundTo(ctx), endpoint)
	if f != nil {
		return f
	}
	began := time.Now()
	if err := ask(ctx, l, within); err != nil {
		f = failureOf(ctx, endpoint, err)
	}
	c.noteTry(l, f)
	if f == nil || f.fromMember {
		l.watchdog(stale).heard(time.Since(began))
	}
	return f
}

// hasCode reports whether err is a member's answer with this code.
func hasCode(err error, code codes.Code) bool {
	var status *StatusError
	return errors.As(err, &status) && status.Code == code
}

// Read calls a unary method of MoneyService that changes nothing, such as
// ballastv1.MoneyService_ListAccounts_FullMethodName. It passes the request on unchanged, asks any
// member that can answer, and fills answer. It is for programs that forward requests; others use
// the Client's method for each call.
func (c *Client) Read(ctx context.Context, method string, request, answer proto.Message) error {
	if err := c.checkVersionOfRead(ctx, request); err != nil {
		return err
	}
	from, ok := request.(interface{ GetConsistency() ballastv1.Consistency })
	stale := ok && from.GetConsistency() == ballastv1.Consistency_CONSISTENCY_STALE
	return c.readInHook(ctx, stale, method, request, answer)
}
