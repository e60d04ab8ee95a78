package redis

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/issuetime"
	"github.com/ballastdb/ballast/internal/moneywire"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// step is a parsed command: an answer, a read of accounts, or operations that take effect together.
type step struct {
	answer *reply

	accounts []string
	found    func(map[string]*ballastv1.Account) reply

	ops     []*ballastv1.Operation
	applied func([]*ballastv1.Result) reply
	// name is the id that the caller gave, and attempt its attempt; empty if there is none.
	name    string
	attempt uint32
	// scale is how many decimals the command's amounts have. 0: they are minor units.
	scale uint32
	// retryStandby asks for another attempt if a standby has refused the last one.
	retryStandby bool
	// ifExists is set if the step opens an account. It is the reply if the account exists. Such a
	// step cannot take effect twice, even without an id.
	ifExists *reply
	// refused returns the reply to refusals that are not an error for the program. If it is nil,
	// every refusal is an error.
	refused func(*ballastv1.Result) (answer reply, is bool)
}

// constant returns a step that only answers, also in a transaction.
func constant(r reply) step {
	return step{answer: &r, found: func(map[string]*ballastv1.Account) reply { return r }}
}

func (s *step) changes() bool { return s.ops != nil }

// runPending does all pending commands in their order. Successive commands of one kind share a
// call.
func (c *session) runPending() {
	for rest := c.pending; len(rest) > 0 && c.writeErr == nil; {
		var replies []reply
		count := 1
		switch first := rest[0]; {
		case first.answer != nil:
			replies = []reply{*first.answer}
		case first.changes():
			count = batchSize(rest)
			replies = c.runBatch(c.callContext(), rest[:count], c.change)
		default:
			for count < len(rest) && rest[count].found != nil {
				count++
			}
			replies = c.runBatch(c.callContext(), rest[:count], c.read)
		}
		for _, r := range replies {
			c.write(r)
		}
		// Reads between changes make many calls. While the cluster answers them, neither this
		// member's timeout nor the client's may end a long pipeline.
		served := rest[0].answer == nil && !replies[count-1].asksForRetry() && !c.turnStopped
		rest = rest[count:]
		if served && len(rest) > 0 && time.Since(c.turnBegan) > lateAnswer {
			_ = c.flush() // the error is stored
			c.beginTurn()
		}
	}
	clear(c.pending)
	c.pending = c.pending[:0]
}

// batchSize counts the changes at the front that can share a call. Their ids must differ.
func batchSize(steps []step) int {
	changes, ops := 0, 0
	for ; changes < len(steps) && steps[changes].changes(); changes++ {
		ops += len(steps[changes].ops)
	}
	if changes == 1 {
		return 1
	}
	seen := moneywire.NewIDSet(ops) // if it takes two ids for equal, they only go in separate calls
	for i := range changes {
		for _, op := range steps[i].ops {
			if id := strings.ToLower(op.GetId()); id != "" && !seen.AddString(id) || refundsOneOf(op, steps[:i]) {
				return max(i, 1)
			}
		}
	}
	return changes
}

// refundsOneOf reports whether an operation refunds what one of the steps books. The leader looks
// for that charge before it proposes the call, so the refund needs a later call.
func refundsOneOf(op *ballastv1.Operation, steps []step) bool {
	charge := op.GetRefund().GetCharge()
	return charge != "" && slices.ContainsFunc(steps, func(s step) bool {
		first := s.ops[0]
		job, _ := opid.CutStep(first.GetId())
		hold := cmp.Or(first.GetCaptureHold().GetHold(), first.GetCharge().GetHold(), job)
		return strings.EqualFold(first.GetId(), charge) || strings.EqualFold(hold, charge)
	})
}

// runBatch does steps in one call. If one of them makes the whole call fail, it does each half
// by itself.
func (c *session) runBatch(ctx context.Context, steps []step, do func(context.Context, []step) ([]reply, error)) []reply {
	var replies []reply
	err := c.containSteps(steps, func() (err error) { replies, err = do(ctx, steps); return err })
	if err == nil {
		return replies
	}
	if len(steps) > 1 && (isCommandError(err) || errors.Is(err, client.ErrPanic)) {
		if errors.Is(err, client.ErrUnknownOutcome) {
			do = inDoubt(do)
		}
		half := len(steps) / 2
		return append(c.runBatch(ctx, steps[:half], do), c.runBatch(ctx, steps[half:], do)...)
	}
	for i := range steps {
		replies = append(replies, explain(steps[i].ownError(err)))
	}
	c.stopTurnAfter(replies[0]) // before the other half of a batch runs
	return replies
}

// ownError reduces an unknown outcome of several operations to that of this step. Submit gave each
// operation its id.
func (s *step) ownError(err error) error {
	if unknown := (*client.UnknownOutcomeError)(nil); errors.As(err, &unknown) {
		return &client.UnknownOutcomeError{IDs: []string{s.ops[0].GetId()}, Cause: unknown.Cause}
	}
	return err
}

// isCommandError reports whether nothing was done because one of the commands is invalid, is not
// allowed, or needs an index that is being built.
func isCommandError(err error) bool {
	if errors.Is(err, client.ErrUnknownOutcome) {
		return false
	}
	return errors.Is(err, client.ErrInvalid) || errors.Is(err, client.ErrMemoryLow) || isDenied(err) || isUnindexed(err)
}

func isUnindexed(err error) bool {
	said, is := errors.AsType[*client.StatusError](err)
	return is && said.Reason == ballastv1.Reason_REASON_INDEX_BUILDING
}

func isDenied(err error) bool {
	var said *client.StatusError
	return errors.As(err, &said) && said.Code == codes.PermissionDenied
}

// read answers reads, all at the same log index.
func (c *session) read(ctx context.Context, steps []step) ([]reply, error) {
	var ids []string
	for _, s := range steps {
		ids = append(ids, s.accounts...)
	}
	found, err := c.accounts(ctx, ids)
	if err != nil {
		return nil, err
	}
	replies := make([]reply, len(steps))
	for i, s := range steps {
		replies[i] = s.found(found)
	}
	return replies, nil
}

// accounts reads those of the accounts that exist.
func (c *session) accounts(ctx context.Context, ids []string) (map[string]*ballastv1.Account, error) {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	found := map[string]*ballastv1.Account{}
	for part := range slices.Chunk(ids, maxPending) {
		answer, err := c.caller.Client.Accounts(ctx, part)
		if err != nil {
			return nil, err
		}
		for _, a := range answer.GetAccounts() {
			found[a.GetId()] = a
		}
	}
	return found, nil
}

// change submits the operations of steps. Each step takes effect independently.
func (c *session) change(ctx context.Context, steps []step) ([]reply, error) {
	ops := make([]*ballastv1.Operation, 0, len(steps))
	for _, s := range steps {
		ops = append(ops, client.Group(s.ops...)...)
	}
	results, err := issuetime.Submit(ctx, c.caller.Client, ops...)
	if err != nil {
		return nil, err
	}
	replies := make([]reply, len(steps))
	for i, s := range steps {
		err := c.containSteps(steps[i:], func() error {
			own, err := c.retryAfterStandby(ctx, steps[i:i+1], s.ops, results[:len(s.ops)])
			switch {
			case err != nil:
			case refusedAt(own) < 0:
				replies[i] = s.applied(own)
			default:
				replies[i] = c.refusalOf(ctx, &steps[i], own)
			}
			return err
		})
		if results = results[len(s.ops):]; err != nil {
			replies[i] = explain(err)
		}
	}
	return replies, nil
}

// refusedAt returns the index of the operation that was refused for a reason of its own; -1 if all
// took effect.
func refusedAt(results []*ballastv1.Result) int {
	at := -1
	for i, r := range results {
		switch {
		case opinfo.Applied(r):
		case opinfo.RefusedWithGroup(r):
			at = max(at, 0)
		default:
			return i
		}
	}
	return at
}

// refusalOf returns the reply to a step that was refused.
func (c *session) refusalOf(ctx context.Context, s *step, results []*ballastv1.Result) reply {
	at := refusedAt(results)
	if s.refused != nil {
		if answer, is := s.refused(results[at]); is {
			return answer
		}
	}
	if s.retryStandby && byStandby(results[at]) { // the same call is the next attempt
		return failure("%s", c.refusal(ctx, s.ops[at], results[at], "", s.scale))
	}
	return failure("%s", c.refusal(ctx, s.ops[at], results[at], s.name, s.scale))
}

// firstNamed returns the first step with an id, which names all that have none.
func firstNamed(steps []step) step {
	for _, s := range steps {
		if s.name != "" {
			return s
		}
	}
	return step{}
}

// assignIDs gives ids to changes that take effect together, or returns why they are not accepted.
func (c *session) assignIDs(steps []step) error {
	first := firstNamed(steps)
	if first.name == "" {
		return c.checkPlainWrites(steps)
	}
	client.NameGroup(withOwnIDs(steps)...)
	return nil
}

// withOwnIDs returns the operations of steps. The first operation of each step has the id that the
// caller gave it, and the others have none.
func withOwnIDs(steps []step) (ops []*ballastv1.Operation) {
	first := firstNamed(steps)
	for _, s := range steps {
		for i, op := range s.ops {
			op.Id, op.Attempt, op.IssuedAt = "", max(s.attempt, first.attempt), 0
			if i == 0 {
				op.Id = s.name
			}
		}
		ops = append(ops, s.ops...)
	}
	if !first.changes() && len(ops) > 0 && ops[0].GetId() == "" { // a command that changes nothing gave the id
		ops[0].Id = first.name
	}
	return ops
}

func (c *session) checkPlainWrites(steps []step) error {
	for _, s := range steps {
		for _, op := range s.ops {
			credit := op.GetCredit() != nil || op.GetBoundedChange().GetAmount() > 0
			if s.ifExists != nil || c.server.config.Plain == AllPlain || c.server.config.Plain == PlainCredits && credit {
				continue
			}
			return refuse("This change has no id, and a client that sends it again could move money twice. "+
				"Repeat the command with an id in the key, as in \"KEY?id=invoice-17\". Nothing was done. (redis_plain_writes = %q)",
				c.server.config.Plain)
		}
	}
	return nil
}
