package laws

import (
	"fmt"
	"math"

	"github.com/ballastdb/ballast/fsm/format"
)

// Step is what a caller saw of one stretch of a history.
type Step struct {
	// Time is the log time at its end, in Unix nanoseconds.
	Time int64
	// Version is the cluster version at its end, or 0 if that is not known.
	Version uint32
	// Operations are one operation, one atomic group, or none. Each has its result.
	Operations []format.Operation
	Results    []format.Result
	// Cure is about the operation that was refused for a lack of money, if there is one.
	Cure Cure
	// Entries are all entries since the step before, in order. A step must not end among the
	// entries of one operation or expiry. The judge keeps none of their bytes.
	Entries []format.Entry
	// Readings show the customers' accounts right after the last entry, with nothing left due.
	// Either all steps have them, or none. Without them, the judge skips laws 8 and 14, and
	// parts of laws 7 and 9.
	Readings []Reading
}

// Violation is a breach of a law.
type Violation struct {
	Law int
	// Rule is the same text for all violations of one kind. Detail has the account and the amounts.
	Rule, Detail string
}

func (v Violation) String() string { return fmt.Sprintf("law %d: %s: %s", v.Law, v.Rule, v.Detail) }

// Judge follows a history from its first entry on. The zero value is ready for use.
type Judge struct {
	accounts []*account // by slot
	ledgers  []*account // their accounts of credits, by slot
	byID     map[string]*account
	grants   map[uint64]*grant // by their first entries
	outflows map[uint64]*outflow
	jobs     map[string]*job
	time     int64 // of the step before
	found    []Violation
	version  uint32 // of the present step
	// paysInFull is set once a step or an entry has shown cluster version 13.
	paysInFull bool
}

// Observe judges the next step.
func (j *Judge) Observe(s *Step) []Violation {
	j.found = nil
	if j.version < format.Version14 && s.Version >= format.Version14 {
		for _, a := range j.accounts {
			a.card.limitOldPolicy()
		}
	}
	j.version = s.Version
	j.paysInFull = j.paysInFull || s.Version >= format.Version13
	j.judgeRefusalsEffect(s, j.noteRefusal(s))
	for rest := s.Entries; len(rest) > 0; {
		e, n := whole(rest)
		j.follow(e)
		j.followJobs(s, e)
		for i := range n {
			j.followTold(&rest[i])
		}
		rest = rest[n:]
	}
	for _, a := range j.accounts {
		if a.role == customer {
			a.card.approvedDebt = min(a.card.approvedDebt, a.debtOnCard())
			j.judgeBalance(a)
			j.judgeWriteOffs(a, s)
			j.judgeLapses(a)
			j.judgeRegained(a)
		}
	}
	j.judgeRefusals(s)
	j.judgeChargeAnswers(s)
	j.judgeRunningWork(s)
	j.judgePricedSettlement(s)
	for i := range s.Readings {
		j.judgeReading(s, &s.Readings[i])
	}
	j.judgeCapRefusal(s)
	j.time = s.Time
	return j.found
}

// Raise tells the judge that the laws count from here on, because the cluster version was raised.
// Whatever the older rules made of an account stays its own.
func (j *Judge) Raise() {
	for _, g := range j.grants {
		// A grant that is forgotten cannot tell that it was revoked.
		g.forgotten = g.revoked && g.expires+int64(format.DefaultSettings().IDWindow) <= j.time
	}
	for _, a := range j.accounts {
		// Older versions did not record whether a hold or a later charge has used the overdraft.
		for _, h := range a.holds {
			h.overdraft = max(h.overdraft, min(h.remaining, -a.floor, a.shortfall()))
			h.code = 0 // nor its code, so only a capture's own code selects restricted credit
		}
		a.cash = span{a.plain(), a.plain()}
		a.oldDebt = a.shortfall()
		a.paidOut += a.unrefunded // older charges are not followed
		a.unrefunded = 0
		a.card.raise(a.isLow(), a.reading != nil && a.reading.Policy.Paused)
		a.toldLow = a.reading != nil && a.reading.Low // older versions did not report a recovery
		a.allowanceNamed("").old = true
		for _, c := range a.calendar {
			c.unknown = true
			c.since = 0
		}
	}
	for _, b := range j.jobs {
		b.code = 0 // as for the holds above
	}
	for _, o := range j.outflows {
		o.raise()
	}
}

func (j *Judge) report(law int, a *account, rule, format string, args ...any) {
	j.found = append(j.found, Violation{law, rule, a.id + " " + fmt.Sprintf(format, args...)})
}

func (j *Judge) judgeReading(s *Step, r *Reading) {
	a := j.byID[r.ID]
	if r.Posted != a.posted || r.Held != a.held || r.Granted+r.Restricted != a.left {
		j.report(3, a, "a read differs from the entries", "reads posted %d, held %d, granted %d, but its entries give %d, %d, %d",
			r.Posted, r.Held, r.Granted+r.Restricted, a.posted, a.held, a.left)
	}
	if r.Restricted != a.restricted || a.told != a.restricted {
		j.report(3, a, "restricted credit differs from its grants", "reads %d, is told %d and has %d", r.Restricted, a.told, a.restricted)
	}
	if read := stopOf(r.Frozen, r.Suspended); read != a.stop {
		j.report(15, a, "a stop differs from its entry", "reads %d, but its entry gives %d", read, a.stop)
	}
	j.judgeWaiting(a, s.Time)
	if a.reading != nil && s.Time == j.time && len(s.Operations) == 1 {
		j.judgeEdit(a, &s.Operations[0], a.reading, r)
	}
	for name := range a.allowances {
		j.judgeAllowance(a, name, new(r.Allowance(name)))
	}
	j.judgeCaps(a, s, r)
	j.judgeLimitReading(a, r)
	j.judgeWaitForDebt(a, r)
	j.judgeTopUps(a, r)
	if s.Version >= format.Version11 {
		j.judgeToldObstacle(a, r)
	}
	j.judgeLow(a, r)
	a.reading = r
}

// judgeRefusals looks for refusals that the laws forbid.
func (j *Judge) judgeRefusals(s *Step) {
	for i, res := range s.Results {
		switch op := &s.Operations[i]; {
		case res.Code == format.CodeOverflow && isOrdinary(op):
			j.found = append(j.found, Violation{10, "an ordinary amount overflows", fmt.Sprintf("operation %s is refused", op.ID)})
		case res.Code == format.CodeInsufficientFunds && op.Kind == format.KindDebit && !op.GetTerms().OpeningBalance && len(s.Results) == 1:
			if a := j.spenderOf(op); op.Amount <= a.restrictedFor(op.Code) {
				j.report(8, a, "restricted credit does not pay for its code", "is refused %d for code %d", op.Amount, op.Code)
			}
		case res.Code == format.CodeTooManyGrants && op.Kind.Entry() == format.EntryReversal:
			if a := j.accounts[op.Original.Debit]; a.openGrants(s.Time) <= format.MaxOpenGrants {
				j.report(3, a, "ended grants block a refund", "has %d grants that have not ended", a.openGrants(s.Time))
			}
		}
	}
}

// judgeShare checks that no terms take a large part of all that the ledger can ever credit. A plain
// credit has no terms: its caller has named that very amount.
func (j *Judge) judgeShare(c *change) {
	byTerms := c.entry.More().Grant != nil || c.entry.Kind == format.EntryTopUpSucceeded
	if byTerms && c.amount >= math.MaxInt64/4 && c.other.role == credits {
		j.report(10, c.account, "terms take a quarter of the ledger's range", "gets %d", c.amount)
	}
}

// isOrdinary reports whether an operation names an amount so small that no history reaches 64 bits
// with such amounts.
func isOrdinary(op *format.Operation) bool {
	amount := op.Amount
	if op.Kind == format.KindSetAllowance {
		amount = op.Terms.Allowance.Amount
	}
	return amount > 0 && amount <= 1<<20
}
