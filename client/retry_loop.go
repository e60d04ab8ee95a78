package client

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/proto"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// callFunc makes one call to one member. It must respect ctx.
type callFunc func(ctx context.Context, l *link) error

// attempt is an asker that keeps to its time limit by itself.
type attempt func(ctx context.Context, l *link, within time.Duration) error

// withTimeout gives each call a context with a deadline.
func (ask callFunc) withTimeout() attempt {
	return func(ctx context.Context, l *link, within time.Duration) error {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		return ask(ctx, l)
	}
}

// read repeats a read until a member answers or the time is over. Reads change nothing, so any
// failure may be followed by another try. A stale read goes to any member, a linearizable one to
// the presumed leader.
func (c *Client) read(ctx context.Context, stale bool, ask callFunc) error {
	return c.readBy(ctx, stale, ask.whileAnswering(c.deadline(ctx), stale))
}

func (c *Client) readBy(ctx context.Context, stale bool, ask attempt) error {
	target := c.directory.leader
	if stale {
		target = c.directory.any
	}
	return c.ask(ctx, target, ask, tryTimeout, func(f *failure) bool { return !f.final() })
}

// change asks the leader to change the cluster itself. Such a change has no id, so it is tried
// again only if the last try certainly did nothing: the member said so, or it was never sent.
func (c *Client) change(ctx context.Context, ask callFunc) error {
	try := func(left time.Duration) time.Duration { return min(left, longestChange) }
	var receiver peer.Peer
	traced := callFunc(func(ctx context.Context, l *link) error {
		receiver = peer.Peer{}
		return ask(context.WithValue(ctx, receiverKey{}, &receiver), l)
	})
	return c.ask(ctx, c.directory.leader, traced.withTimeout(), try, func(f *failure) bool {
		if f.code == codes.FailedPrecondition {
			return f.notLeader() // otherwise the change itself is impossible
		}
		return !f.final() && (!f.maybe || receiver.Addr == nil)
	})
}

// repeat is change for requests that are harmless when done twice. It also tries again if the last
// try may have taken effect.
func (c *Client) repeat(ctx context.Context, ask callFunc) error {
	return c.ask(ctx, c.directory.leader, ask.withTimeout(), tryTimeout, func(f *failure) bool {
		if f.code == codes.FailedPrecondition {
			return f.notLeader()
		}
		return !f.final()
	})
}

// await asks the leader for something that takes long and may be asked for again. One try may use
// all the remaining time, because the connection notices when the member is gone. If the member
// itself reports a failure, await stops, unless nothing was attempted.
func (c *Client) await(ctx context.Context, ask callFunc) error {
	whole := func(left time.Duration) time.Duration { return left }
	return c.ask(ctx, c.directory.leader, ask.withTimeout(), whole, func(f *failure) bool {
		if f.code == codes.FailedPrecondition {
			return f.notLeader()
		}
		return !f.final() && !(f.fromMember && f.maybe)
	})
}

// ask tries one member after the other while again allows it. try says how much of the remaining
// time one try may use. Every error contains a *StatusError.
func (c *Client) ask(
	ctx context.Context, target func() string, ask attempt, try func(time.Duration) time.Duration, again func(*failure) bool,
) error {
	deadline := c.deadline(ctx)
	var way retryState
	var report *failure
	for {
		endpoint := target()
		f := c.askOne(ctx, endpoint, ask, try(time.Until(deadline)))
		if f == nil {
			return nil
		}
		if report = preferredError(report, f); !again(f) {
			if !f.fromMember { // the member did not answer: the next call starts with another one
				c.directory.leave(endpoint)
			}
			return f.asError()
		}
		if c.over(ctx, deadline) || !sleep(ctx, c.closing, c.react(f, &way), deadline) {
			return c.explain(ctx, report.asError())
		}
	}
}

// askOne makes one try at one member.
func (c *Client) askOne(ctx context.Context, endpoint string, ask attempt, within time.Duration) *failure {
	l, err := c.links.get(endpoint)
	if err != nil {
		return failureHere(endpoint, err)
	}
	began := time.Now()
	err = ask(ctx, l, within)
	if err == nil {
		l.unanswered.Store(0)
		return nil
	}
	f := failureOf(endpoint, err)
	// A call with a short deadline ends with its first try, so it must move on for the next call.
	gaveUp := f.code == codes.DeadlineExceeded || f.code == codes.Canceled
	if gaveUp && time.Duration(l.unanswered.Add(int64(time.Since(began)))) >= longestUnanswered {
		c.directory.leave(endpoint)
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
	if err := c.readInHook(ctx, stale, method, request, answer); err != nil {
		return err
	}
	return checkPaged(request, answer)
}
