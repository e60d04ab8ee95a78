package history

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const applied = ballastv1.ResultCode_RESULT_CODE_APPLIED

// attemptKey names one attempt of one operation (of a group: its first).
type attemptKey struct {
	id     string
	number uint32
}

func (k attemptKey) String() string { return fmt.Sprintf("%s attempt %d", k.id, k.number) }

// attempt is all that is known of one attempt from all calls that tried it, at any door, late
// copies included. It takes effect, if at all, at one moment after the first call that may have
// proposed it began, and before the first acknowledgement.
type attempt struct {
	attemptKey
	cell       string
	operations []*ballastv1.Operation
	// start is math.MaxInt64 if no call may have proposed it, and so is end if none was
	// acknowledged.
	start, end int64
	// calls are in the order of their ends, and so are the answers among them.
	calls, acknowledgements, refusals []*Call
	// interim has the answers that are not final: see provisional.
	interim []*Call
	// overtaken means that the next attempt of its id began before its own last call ended.
	overtaken bool
	// entries has the entry of each operation, if the attempt took effect.
	entries []*ballastv1.Entry
}

// merge folds the calls of each attempt together, and returns the attempts in a fixed order. A call
// that uses an id for something else than the id's first call did must be refused.
func merge(calls []*Call) (list []*attempt, violations []Violation) {
	calls = slices.DeleteFunc(slices.Clone(calls), func(c *Call) bool { return c.Operations == nil })
	slices.SortStableFunc(calls, func(a, b *Call) int { return cmp.Compare(a.End, b.End) })
	first := map[string]*Call{}
	for _, c := range calls {
		if id := c.key().id; first[id] == nil && !c.LateCopy {
			first[id] = c
		}
	}
	attempts := map[attemptKey]*attempt{}
	for _, c := range calls {
		k := c.key()
		if first[k.id] == nil {
			continue // a late copy of a call that is not part of the history
		}
		if !sameContent(c.Operations[0], first[k.id].Operations[0]) {
			if c.Outcome == Answered && c.Results[0].GetCode() != ballastv1.ResultCode_RESULT_CODE_CONFLICT {
				violations = append(violations, Violation{TwoAnswers, fmt.Sprintf("%s was used for another change, and %s", k.id, c)})
			}
			continue
		}
		if attempts[k] == nil {
			attempts[k] = &attempt{attemptKey: k, cell: first[k.id].Cell, operations: c.Operations, start: math.MaxInt64, end: math.MaxInt64}
			list = append(list, attempts[k])
		}
		attempts[k].calls = append(attempts[k].calls, c)
	}
	for _, a := range list {
		for _, c := range a.calls {
			a.classify(c)
		}
		if next := attempts[attemptKey{a.id, a.number + 1}]; next != nil {
			a.overtaken = slices.ContainsFunc(next.calls, func(c *Call) bool { return c.Start <= a.calls[len(a.calls)-1].End })
		}
	}
	return list, violations
}

func (a *attempt) classify(c *Call) {
	own := c.Outcome == Answered && ownAnswer(a.number, c.Results)
	if c.Outcome == Unknown || own {
		a.start = min(a.start, c.Start)
	}
	switch {
	case own && a.provisional(c):
		a.interim = append(a.interim, c)
	case own && c.Applied():
		a.acknowledgements, a.end = append(a.acknowledgements, c), min(a.end, c.End)
	case own:
		a.refusals = append(a.refusals, c)
	}
}

// sameContent reports whether two operations ask for the same.
func sameContent(a, b *ballastv1.Operation) bool {
	return proto.Equal(&ballastv1.Operation{Kind: a.GetKind()}, &ballastv1.Operation{Kind: b.GetKind()})
}

// ownAnswer reports whether results answer this attempt itself. The alternative is news about
// another one: that a higher attempt is known, or the answer to the newest one.
func ownAnswer(attempt uint32, results []*ballastv1.Result) bool {
	return !slices.ContainsFunc(results, func(r *ballastv1.Result) bool {
		return r.GetCode() == ballastv1.ResultCode_RESULT_CODE_SUPERSEDED || r.GetAttempt() != attempt
	})
}

// refusal is the reason for which an attempt was refused, as far as the door tells it.
type refusal struct {
	code ballastv1.ResultCode
	// place is that of the operation in its group; -1: the door does not say.
	place int
	// available counts only if hasAvailable is set.
	available    int64
	hasAvailable bool
}

func refusalOf(c *Call) refusal {
	for i, r := range c.Results {
		switch {
		case c.Door == Redis:
			return refusal{code: r.GetCode(), place: -1}
		case r.GetCode() != ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED:
			return refusal{r.GetCode(), i, r.GetAvailable(), r.GetAsked() != 0}
		}
	}
	return refusal{code: ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED, place: -1}
}

// agrees reports whether two refusals are the same in all that both tell.
func (r refusal) agrees(other refusal) bool {
	samePlace := r.place == other.place || r.place < 0 || other.place < 0
	sameAvailable := r.available == other.available || !r.hasAvailable || !other.hasAvailable
	return r.code == other.code && samePlace && sameAvailable
}

// byTime reports whether the refusal says only that the call came at the wrong time. Any state
// explains it.
func (r refusal) byTime() bool {
	return r.code == ballastv1.ResultCode_RESULT_CODE_TOO_OLD || r.code == ballastv1.ResultCode_RESULT_CODE_TOO_EARLY
}

// permanent reports whether the reason can never go away. The store may forget such a refusal, and
// decide a copy again.
func (r refusal) permanent() bool {
	switch r.code {
	case ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS, ballastv1.ResultCode_RESULT_CODE_NOT_REVERSIBLE,
		ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED:
		return true
	default:
		return false
	}
}

// reasons returns the first call with each different refusal that a state must explain.
func (a *attempt) reasons() (calls []*Call) {
	for _, c := range a.refusals {
		r := refusalOf(c)
		if !r.byTime() && !slices.ContainsFunc(calls, func(earlier *Call) bool { return refusalOf(earlier) == r }) {
			calls = append(calls, c)
		}
	}
	return calls
}

// mayFollow reports whether a copy can get another refusal once the id budget has evicted the first
// one. Usually it is TOO_OLD, but the store finds that out only at the operation that was refused,
// and only if it still knows that operation's account. That operation may be the one at which
// a later attempt of the group was refused. A refused hold becomes a conflict once its job is
// charged.
func (a *attempt) mayFollow(second, first refusal) bool {
	forgotten := slices.Contains(slices.Collect(maps.Values(whenForgotten)), second.code)
	earlierInGroup := len(a.operations) > 1 && (second.place < first.place || first.place < 0 || a.overtaken)
	charged := second.code == ballastv1.ResultCode_RESULT_CODE_CONFLICT
	return charged || first.permanent() || second.permanent() || forgotten || earlierInGroup
}

// checkAnswers compares the answers to an attempt with each other.
func (a *attempt) checkAnswers() (violations []Violation) {
	report := func(x, y *Call) {
		violations = append(violations, Violation{TwoAnswers, fmt.Sprintf("%s: %s, and %s", a, x, y)})
	}
	reasons := a.reasons()
	for i, c := range reasons {
		for _, earlier := range reasons[:i] {
			if r, before := refusalOf(c), refusalOf(earlier); !r.agrees(before) && !a.mayFollow(r, before) && !a.mayFollow(before, r) {
				report(earlier, c)
			}
		}
	}
	for _, c := range a.calls {
		if (c.NotFound || slices.Contains(a.interim, c)) && c.Start > a.end {
			report(a.acknowledgements[0], c)
		}
	}
	return violations
}
