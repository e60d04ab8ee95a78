package laws

import (
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// cure asks a preview whether a refused operation would pass after a payment like the payer's
// top-ups.
func (r *run) cure(ops []format.Operation, results []format.Result) Cure {
	at := refusedAt(results)
	if at < 0 {
		return CureUnknown
	}
	payer := r.judge.lackingMoney(&ops[at], &results[at])
	if payer == nil || !payer.card.policy.On {
		return CureUnknown
	}
	payment := format.Operation{ID: []byte("payment"), Kind: format.KindCredit, Credit: []byte(payer.id), Amount: 1 << 40}
	if p := payer.card.policy; p.lifetime != 0 || p.price.amount != 0 {
		payment.Kind, payment.Terms = format.KindGrant, &format.Terms{Lifetime: p.lifetime}
	}
	answers := r.previewAsNew(slices.Concat(ops[:at], []format.Operation{payment, ops[at]}))
	if paid := answers[at]; paid.Code == format.CodeCeilingExceeded {
		if payment.Amount = paid.Available; payment.Amount <= 0 {
			return Incurable
		}
		answers = r.previewAsNew(slices.Concat(ops[:at], []format.Operation{payment, ops[at]}))
	}
	switch refusedAt(answers) {
	case -1:
		return Curable
	case at + 1:
		return Incurable
	}
	return CureUnknown // the payment has limits that a top-up has not
}

// previewAsNew previews operations as one group, with new ids and without conditions on versions.
func (r *run) previewAsNew(ops []format.Operation) []format.Result {
	for i := range ops {
		op := &ops[i]
		op.ID = append([]byte("preview-"), op.ID...)
		op.Attempt, op.IssuedAt, op.Searched = 1, r.now, r.now
		op.IfVersion, op.Optimistic = 0, false
		op.Linked = i < len(ops)-1
	}
	preview, ok := r.state.At(r.now).Preview(ops)
	if !ok {
		panic("something is due after a step")
	}
	return preview.Results
}

// leaveTopUpUnused lets the first account's top-up expire, so that only use opens the next.
func (g *generator) leaveTopUpUnused() {
	policy := cardPolicy(time.Hour, "visa")
	policy.Credit, policy.Amount, policy.TopUp.Threshold = []byte("a"), 20, 10
	policy.Terms = &format.Terms{Lifetime: int64(day)}
	for _, op := range []format.Operation{policy, settlement(format.OutcomeSucceeded)} {
		op.ID = g.id()
		g.add(step{actions: []action{{Operation: op, account: "a"}}})
	}
	g.add(step{jump: day})
}

func TestNoCardIsChargedInVainInBulk(t *testing.T) {
	long.Sweep(t)
	search(t, history{law: 14, version: newest}, 2*histories, map[string]bool{})
}

// Version 3 waits for room for the whole amount up to the target, and later versions cut the top-up
// to the limit. So the raise leaves a top-up that is due, and that nothing holds back.
func TestACapsRefusalOpensNoTopUpThatARaiseHasFreed(t *testing.T) {
	for version, opens := range map[uint32]bool{format.Version12: true, newest: false} {
		c := newCardholder(format.Version3, time.Hour)
		c.send(noPolicy)
		policy := cardPolicy(time.Hour, "card-1")
		policy.Amount, policy.TopUp.Target, policy.Caps[format.CapSum] = 0, 5000, format.Cap{Limit: 2000, Window: int64(day)}
		c.send(policy)
		caps := [format.MaxCaps]format.Cap{{Limit: 5, Window: int64(day)}}
		c.send(format.Operation{Kind: format.KindSetVelocity, Credit: customerID, Caps: caps})
		c.call(call{version: version})
		c.tick()
		c.send(format.Operation{Kind: format.KindDebit, Debit: customerID, Amount: 6})
		if isOpen := c.policy().Open != ""; isOpen != opens {
			t.Errorf("version %d: after the refusal, the policy is %+v", version, c.policy())
		}
		if c.send(smallCharge); c.policy().Open == "" {
			t.Errorf("version %d: a charge opens no top-up: %+v", version, c.policy())
		}
	}
}

// Cluster version 10 counts every refused charge as use, so it shows that the check can fail.
func TestLaw14FindsTheFaultsOfVersion10(t *testing.T) {
	const seed = 3 // a cap's refusal rarely breaks the law, so a new generator may need another
	missing := []format.Code{format.CodeAccountFrozen, format.CodeVelocityExceeded, format.CodeInsufficientFunds}
	for n := uint64(0); len(missing) > 0; n++ {
		if n == 20*histories {
			t.Fatalf("no refusal with the codes %d breaks law 14", missing)
		}
		h, _ := generate(history{law: 14, version: format.Version10}, seed, n)
		r := newRun(format.Version10)
		for i := range h.steps {
			r.found = nil
			if results := r.play(&h.steps[i]); slices.ContainsFunc(r.found, func(v Violation) bool { return v.Law == 14 }) {
				missing = slices.DeleteFunc(missing, func(c format.Code) bool { return c == results[refusedAt(results)].Code })
			}
		}
	}
}
