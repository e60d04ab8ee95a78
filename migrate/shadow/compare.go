package shadow

import (
	"context"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// work is a batch with all that its comparison depends on. It is stored before anything is sent.
// After a crash it makes the same operations again, and they get their first answers.
type work struct {
	batch
	// Accounts has the accounts of the records as they were before the batch.
	Accounts map[string]account
	Began    time.Time
}

// account is an account in Ballast.
type account struct {
	Balance int64
	// Version is 0 if the account does not exist.
	Version uint64
	// Lowest is the balance at which a debt limit cuts a charge short. For an account that does not
	// exist yet it is 0, the earliest that its ledger's limit can do so.
	Lowest int64 `json:",omitempty"`
	// Stale means that the balance may lack changes for a known reason, so it is copied silently.
	Stale bool `json:",omitempty"`
}

// step is a record to send or, without one, a balance to copy.
type step struct {
	record  *record
	retry   retry
	balance int64
	place   string // unique in the batch
}

// lane has what is left to do for one account, in order.
type lane struct {
	account
	name  string
	steps []step
}

// comparison is the work on one batch, and its outcome.
type comparison struct {
	*shadow
	lanes []*lane

	compared, refused, retries, unordered, copied uint64
	differences                                   []Difference
	// agree says for each account whether it agrees after the batch, or cannot be compared.
	agree map[string]bool
}

// Limits of a request. maxRun bounds what is sent in vain if Ballast decides otherwise.
const (
	maxRun        = 64
	maxOperations = 1000
)

// compare sends the records of a batch to Ballast, and finds the differences.
func (s *shadow) compare(ctx context.Context, w *work) (*comparison, error) {
	c := &comparison{shadow: s, agree: map[string]bool{}}
	c.plan(w)
	for {
		runs, ops := c.nextRequest()
		if len(ops) == 0 {
			return c, nil
		}
		results, err := s.client.Submit(ctx, ops...)
		if err != nil {
			return nil, err
		}
		for _, run := range runs {
			if err := c.judgeRun(ctx, run, results[:len(run)]); err != nil {
				return nil, err
			}
			results = results[len(run):]
		}
	}
}

// plan makes the steps, and finds the changes that were not mirrored. Each record stands between
// copies of the source's balances before and after it, so no difference causes the next.
func (c *comparison) plan(w *work) {
	lanes, expected := map[string]*lane{}, map[string]int64{}
	c.refusals.beginBatch()
	for i := range w.Records {
		r := &w.Records[i]
		l := lanes[r.Account]
		if l == nil {
			l = &lane{account: w.Accounts[r.Account], name: r.Account}
			lanes[l.name], expected[l.name] = l, l.Balance
			c.lanes = append(c.lanes, l)
		}
		switch differs := r.Before != expected[l.name]; {
		case r.Problem != "":
			c.leaveOut(l, r.Problem)
			continue
		case r.Unlocked && (differs || l.Stale):
			c.unordered++
			continue
		case differs && l.Stale:
			c.copied++
		case differs:
			c.differences = append(c.differences, c.notMirrored(r, expected[l.name]))
		}
		l.steps = append(l.steps, step{balance: r.Before, place: fmt.Sprint(i, "/before")})
		if r.Operation != check {
			change := step{record: r, retry: c.refusals.note(r), place: fmt.Sprint(i)}
			l.steps = append(l.steps, change, step{balance: r.After, place: fmt.Sprint(i, "/after")})
		}
		l.Stale, expected[l.name], c.agree[l.name] = false, r.After, true
	}
}

// leaveOut reports an account once, until it can be compared again.
func (c *comparison) leaveOut(l *lane, problem string) {
	if agrees, seen := c.agree[l.name]; agrees || !seen && !c.state.LeftOut[l.name] {
		c.differences = append(c.differences, Difference{Account: l.name, Cause: NotCompared, Detail: problem})
	}
	l.Stale, c.agree[l.name] = true, false
}

func (c *comparison) notMirrored(r *record, expected int64) Difference {
	detail := fmt.Sprintf("the balance moved by %s without a queued change", c.signed(r.Before-expected))
	if r.ID != "" {
		detail += ", before " + r.ID
	}
	return Difference{Account: r.Account, Cause: NotMirrored, Theirs: c.format(r.Before), Ballast: c.format(expected), Detail: detail}
}

func (c *comparison) signed(units int64) string {
	if units > 0 {
		return "+" + c.format(units)
	}
	return c.format(units)
}

// attempt is an operation for a step of a lane, which is expected to take effect or to be refused.
type attempt struct {
	lane    *lane
	op      *ballastv1.Operation
	step    step
	left    []step // of the lane, once this operation is answered
	applies bool
}

// nextRequest returns a run for each lane that has steps left, and their operations. A request
// cannot have an id twice, so a run ends before such an id.
func (c *comparison) nextRequest() (runs [][]attempt, ops []*ballastv1.Operation) {
	ids := map[string]bool{}
	for _, l := range c.lanes {
		if len(ops) >= maxOperations {
			break
		}
		var run []attempt
		for _, a := range c.nextRun(l) {
			if ids[a.op.GetId()] {
				break
			}
			ids[a.op.GetId()], run, ops = true, append(run, a), append(ops, a.op)
		}
		runs = append(runs, run)
	}
	return runs, ops
}

// nextRun returns the operations that a lane can send at once. Each demands the version that the
// account has if Ballast has agreed so far. After the first disagreement, the others are therefore
// refused without using their ids. That holds only if no change follows an expected refusal, and
// nothing follows a charge that a debt limit may cut short: the version does not show the amount.
func (c *comparison) nextRun(l *lane) (run []attempt) {
	balance, version, refused := l.Balance, l.Version, false
	for i, s := range l.steps {
		r := s.record
		if r == nil && s.balance == balance {
			continue
		}
		if version == 0 {
			open := client.NewCreateAccount(l.name, c.state.Ledger, client.Limits{}, client.ID(c.ownID(s.place+"/open")), asCopy)
			run, version = append(run, attempt{lane: l, op: open, left: l.steps[i:], applies: true}), 1
		}
		a := attempt{lane: l, step: s, left: l.steps[i+1:], applies: r == nil || r.Amount > 0 && !r.isRefused()}
		if a.applies && refused || len(run) >= maxRun {
			break
		}
		if r == nil {
			a.op, balance = c.copyOperation(l.name, s.balance-balance, s.place), s.balance
		} else if a.op = c.operation(r, s.place); a.applies {
			balance += r.signedAmount()
		}
		a.op.IfVersion, a.op.Optimistic = version, true
		if a.applies {
			version++
		}
		run, refused = append(run, a), !a.applies
		if r != nil && r.Operation == charge && r.Before-r.Amount < l.Lowest {
			break
		}
	}
	return run
}

// judgeRun takes the results of a run up to the first that was not expected.
func (c *comparison) judgeRun(ctx context.Context, run []attempt, results []*ballastv1.Result) error {
	for i, a := range run {
		l, result := a.lane, results[i]
		if result.GetCode() == ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH { // an operator has changed the account's terms
			current, err := c.client.Account(ctx, l.name)
			l.Version = current.GetVersion()
			return err
		}
		moved := movement(a.op, result)
		applied := opinfo.Applied(result) && result.GetSequence() > 0
		switch {
		case a.step.record != nil:
			if err := c.judge(ctx, a.step, moved, result); err != nil {
				return err
			}
		case !applied:
			c.leaveOut(l, "Ballast refuses to copy the balance: "+opinfo.CodeName(result.GetCode()))
			l.steps = nil
			return nil
		}
		l.Balance, l.steps = l.Balance+moved, a.left
		if applied {
			l.Version++
		}
		if applied != a.applies {
			break
		}
	}
	return nil
}

// judge compares what a record has moved in the source and in Ballast.
func (c *comparison) judge(ctx context.Context, s step, moved int64, result *ballastv1.Result) error {
	c.compared++
	r := s.record
	agrees := moved == r.After-r.Before
	switch {
	case r.isRefused() && (r.Amount == 0 || s.retry != noRetry): // nothing to judge, or judged before
	case r.isRefused() && agrees:
		c.refused++
	case r.isRefused():
		// The operation had an id of the shadow's own. With a used id, it would have moved nothing.
		if used, err := c.wasUsedBefore(ctx, r, result.GetSequence()); used || err != nil {
			return err
		}
		c.refused++
		c.decidedOtherwise(r, moved, describe(result, c.signed(moved)))
	case !agrees:
		c.decidedOtherwise(r, moved, describe(result, c.signed(moved)))
	case s.retry == changedRetry:
		c.decidedOtherwise(r, 0, "refuses it, because this id came before with another request")
	case s.retry == exactRetry:
		c.retries++
	}
	return nil
}

// describe says what Ballast has done, in words that follow "Ballast".
func describe(result *ballastv1.Result, moved string) string {
	conflict := result.GetCode() == ballastv1.ResultCode_RESULT_CODE_CONFLICT
	switch {
	case conflict && result.GetSequence() == 0:
		return "has refused this id before"
	case conflict:
		return "has used this id before, and moves nothing"
	case !opinfo.Applied(result):
		return "refuses it: " + opinfo.CodeName(result.GetCode())
	}
	return "moves " + moved
}

func (c *comparison) decidedOtherwise(r *record, moved int64, ours string) {
	theirs := "moved " + c.signed(r.After-r.Before)
	if r.isRefused() {
		theirs = "refused it"
	}
	c.differences = append(c.differences, Difference{
		Account: r.Account, ID: r.ID, Cause: DecidedOtherwise, Theirs: c.format(r.After), Ballast: c.format(r.Before + moved),
		Detail: fmt.Sprintf("%s of %s at a balance of %s: %s %s; Ballast %s",
			r.Operation, c.format(r.Amount), c.format(r.Before), c.Source.name(), theirs, ours),
	})
}
