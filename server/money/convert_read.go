package money

import (
	"encoding/base64"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// accountProto converts an account without its labels: see shownAccounts. The codes of its caps are
// numbers: see nameCodesOf.
func accountProto(a *ledger.Account) *ballastv1.Account {
	p := &ballastv1.Account{
		Id: a.ID, Ledger: a.Ledger, Scale: uint32(a.Scale), Posted: a.Posted, Held: a.Held, Floor: a.Floor,
		Available: a.Available, Version: a.Version, Frozen: a.Frozen, FrozenCredits: a.FrozenCredits, Closed: a.Closed,
		System: a.System, LastSequence: a.LastSequence, LowBalance: a.LowBalance, Low: a.Low,
		LowIgnoresHolds: a.LowIgnoresHolds, Granted: a.Granted, DebtLimit: a.DebtLimit, Parent: a.Parent, Restricted: unlessZero(a.Restricted),
		Suspended: unlessZero(a.Suspended), Debt: unlessZero(a.Debt()),
		NoDebtLimit: unlessZero(a.NoDebtLimit), OwnDebtLimit: unlessZero(a.OwnDebtLimit),
	}
	if a.HasCeiling {
		p.Ceiling = &a.Ceiling
	}
	p.Caps, p.CalendarCaps = capUsesProto(&a.Caps, a.CalendarCaps)
	for i := range a.CodeCaps {
		list := &ballastv1.CodeCaps{Only: codeTexts(&a.CodeCaps[i].Only)}
		list.Caps, list.CalendarCaps = capUsesProto(&a.CodeCaps[i].Caps, a.CodeCaps[i].CalendarCaps)
		p.CodeCaps = append(p.CodeCaps, list)
	}
	return p
}

func ledgerProto(l *ledger.LedgerInfo) *ballastv1.Ledger {
	return &ballastv1.Ledger{Name: l.Name, Asset: l.Asset, Scale: uint32(l.Scale), DebtLimit: limitIf(!l.NoDebtLimit, l.DebtLimit)}
}

// EntryProto converts an entry for the wire.
func EntryProto(e *fsm.StatementEntry) *ballastv1.Entry {
	p := &ballastv1.Entry{
		Sequence: e.Sequence, LogTime: e.Time, Kind: ballastv1.EntryKind(e.Kind), OperationId: string(e.OperationID),
		DebitAccount: e.DebitAccount, CreditAccount: e.CreditAccount, Amount: e.Amount, DebitPosted: e.DebitPosted,
		CreditPosted: e.CreditPosted, EventTime: e.EventTime, Code: e.Code, CodeName: e.CodeName, Reference: string(e.Reference),
		Asked: e.Asked, ReversedSequence: e.Original, Ledger: e.LedgerName, Scale: uint32(e.LedgerScale), Asset: string(e.Asset),
		Caller: string(e.Caller), GroupPlace: unlessZero(ballastv1.GroupPlace(e.Fingerprint.Place)),
	}
	switch e.Kind {
	case format.EntryAccountCreated, format.EntryLimitsSet:
		p.Limits = &ballastv1.LimitsAfter{Floor: e.Floor}
		if e.HasCeiling {
			p.Limits.Ceiling = &e.Ceiling
		}
	case format.EntryFrozenSet:
		p.Freeze = &ballastv1.FreezeAfter{Frozen: e.Frozen, FrozenCredits: e.FrozenCredits, Suspended: unlessZero(e.Suspended)}
	case format.EntryLowBalanceSet, format.EntryLowBalance, format.EntryBalanceRecovered:
		p.LowBalance = &ballastv1.LowBalanceAfter{Threshold: e.Threshold, Available: e.Available}
	}
	for _, c := range e.Caps {
		if c.Window != 0 {
			p.Caps = append(p.Caps, capProto(c))
		}
	}
	if e.TopUp != nil {
		p.TopUp = &ballastv1.TopUpChange{
			Id: e.TopUp.ID, PreviousSequence: e.TopUp.Previous, Amount: e.TopUp.Amount, Lease: e.TopUp.Lease, Until: e.TopUp.Until,
			LookupOnly: e.TopUp.LookupOnly, Ended: e.TopUp.Ended,
		}
		if e.TopUp.NeedsCharge {
			p.TopUp.NeedsCharge = new(true)
		}
	}
	if h := e.HeldBack; h != nil {
		p.HeldBack = &ballastv1.TopUpHeldBack{Obstacle: ballastv1.TopUpObstacle(h.Obstacle), Until: h.Until}
	}
	if e.Policy != nil {
		p.TopUpPolicy = policyProto(e.Policy, e.CreditAccount, e.SourceAccount)
	}
	if len(e.Hold) > 0 {
		p.Hold = &ballastv1.HoldChange{
			Id: string(e.Hold), PreviousSequence: e.PrevHold, Remaining: e.Remaining, Released: e.Released, Expires: e.Expires,
			InParts: e.InParts, Ended: e.Ended,
		}
	}
	if e.BeginsCharge() {
		p.Uncharged = new(e.More().Uncharged)
	}
	if e.Extension != nil {
		fillExtension(p, e)
	}
	return p
}

func pastBalanceProto(b *fsm.PastBalance, state *ballastv1.ReadState) *ballastv1.GetPastBalanceResponse {
	return &ballastv1.GetPastBalanceResponse{
		Restricted: unlessZero(b.Restricted),
		Posted:     b.Posted, Ledger: b.Account.Ledger, Scale: uint32(b.Account.Scale), Sequence: b.Sequence, LastSequence: b.LastSequence,
		Final: b.Final, State: state,
	}
}

func holdProto(h *ledger.Hold) *ballastv1.HoldRecord {
	return &ballastv1.HoldRecord{
		Id: h.ID, Account: h.Account, Ledger: h.Ledger, Scale: uint32(h.Scale), State: ballastv1.HoldState(h.State), Amount: h.Amount,
		Captured: h.Captured, Remaining: h.Remaining, InParts: h.InParts, Created: h.Created, Expires: h.Expires, Ended: h.Ended,
		FirstSequence: h.FirstSequence, LastSequence: h.LastSequence, Spender: h.Spender,
	}
}

// A page token is a version and the id after which the page begins. Callers must treat it as
// opaque.
const pageTokenVersion = 'a'

func pageToken(after string) string {
	if after == "" {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(append([]byte{pageTokenVersion}, after...))
}

func afterPage(token string) (after string, ok bool) {
	if token == "" {
		return "", true
	}
	if len(token) > base64.RawURLEncoding.EncodedLen(1+format.MaxAccountLen) {
		return "", false
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) < 2 || b[0] != pageTokenVersion {
		return "", false
	}
	return string(b[1:]), true
}

func topUpProto(t *ledger.TopUp) *ballastv1.TopUpRecord {
	return &ballastv1.TopUpRecord{
		Id: t.ID, Account: t.Account, Ledger: t.Ledger, Scale: uint32(t.Scale), State: ballastv1.TopUpState(t.State), Amount: t.Amount,
		PaymentReference: t.Payment, Lease: t.Lease, Holder: t.Holder, LeasedAt: t.LeasedAt, LeasedUntil: t.Leased,
		ChargeBy: t.ChargeBy, LookupOnly: t.LookupOnly, Stopped: unlessZero(t.Stopped),
		Unknown: t.Unknown, Created: t.Created, Ended: t.Ended, FirstSequence: t.FirstSequence, LastSequence: t.LastSequence,
		Price: unlessZero(t.Price), Currency: unlessZero(t.Currency),
	}
}

func policyProto(t *format.TopUpTerms, account, source string) *ballastv1.SetTopUpPolicy {
	p := &ballastv1.SetTopUpPolicy{
		Account: account, Off: !t.On, Threshold: t.Threshold, Amount: t.Amount, Target: t.Target, SourceAccount: source, BackOff: t.BackOff,
		KeyLifetime: t.KeyLifetime, RoundTo: t.RoundTo, PaymentReference: t.Payment,
	}
	if t.CountCap.Window != 0 {
		p.CountCap = &ballastv1.TopUpCount{Window: t.CountCap.Window, Limit: t.CountCap.Limit}
	}
	if t.SumCap.Window != 0 {
		p.SumCap = capProto(t.SumCap)
	}
	return p
}

func policyResponse(p *ledger.TopUpPolicy) *ballastv1.GetTopUpPolicyResponse {
	terms := format.TopUpTerms{
		On: p.On, Threshold: p.Threshold, Amount: p.Amount, Target: p.Target, BackOff: p.BackOff, KeyLifetime: p.KeyLifetime,
		RoundTo: p.RoundTo, CountCap: p.CountCap.Cap, SumCap: p.SumCap.Cap, Payment: p.Payment,
	}
	policy := policyProto(&terms, p.Account, p.Source)
	policy.IgnoreHolds, policy.ExpiresIn = p.IgnoreHolds, p.GrantLifetime
	policy.Price, policy.Currency = unlessZero(p.Price), unlessZero(p.Currency)
	r := &ballastv1.GetTopUpPolicyResponse{
		Policy: policy, Ledger: p.Ledger, Scale: uint32(p.Scale), OpenTopUp: p.Open, Made: p.Made,
		Declines: p.Declines, RestsUntil: p.RestsUntil, LooksAt: max(p.LooksAt, p.CappedUntil),
		Counted: p.CountCap.Counted, Summed: p.SumCap.Counted, Paused: p.Paused, PausedAt: unlessZero(p.PausedAt),
		PausedBy: unlessZero(p.PausedBy), FinalDecline: unlessZero(p.FinalDecline), DeclineReason: unlessZero(p.DeclineReason),
		Obstacles: obstacleNames(p.Obstacles),
	}
	if p.FinalDecline { // no try follows the wait
		r.RestsUntil, r.LooksAt = 0, 0
	}
	if p.HeldBack != ledger.ObstacleNone {
		r.HeldBack = ballastv1.TopUpObstacle(p.HeldBack).Enum()
	}
	return r
}
