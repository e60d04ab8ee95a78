package main

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// feedView is an entry of the feed in JSON. It omits fields that do not apply. Amounts are decimals
// of the ledger, with the minor units beside them.
type feedView struct {
	Sequence  uint64 `json:"sequence"`
	LogTime   string `json:"log_time"`
	Kind      string `json:"kind"`
	Operation string `json:"operation"`
	Ledger    string `json:"ledger"`
	Scale     uint32 `json:"scale"`
	Asset     string `json:"asset,omitempty"`

	DebitAccount      string `json:"debit_account,omitempty"`
	CreditAccount     string `json:"credit_account,omitempty"`
	Amount            string `json:"amount,omitempty"`
	AmountUnits       string `json:"amount_units,omitempty"`
	DebitPosted       string `json:"debit_posted,omitempty"`
	DebitPostedUnits  string `json:"debit_posted_units,omitempty"`
	CreditPosted      string `json:"credit_posted,omitempty"`
	CreditPostedUnits string `json:"credit_posted_units,omitempty"`

	EventTime string `json:"event_time,omitempty"`
	Code      uint32 `json:"code,omitempty"`
	CodeName  string `json:"code_name,omitempty"`
	activity.Inherited
	Reference  string `json:"reference,omitempty"`
	Caller     string `json:"caller,omitempty"`
	GroupPlace string `json:"group_place,omitempty"`

	Asked            string `json:"asked,omitempty"`
	AskedUnits       string `json:"asked_units,omitempty"`
	ReversedSequence uint64 `json:"reversed_sequence,omitempty"`

	Hold       *feedHold            `json:"hold,omitempty"`
	Limits     *feedLimits          `json:"limits,omitempty"`
	Freeze     *feedFreeze          `json:"freeze,omitempty"`
	Caps       *[]feedCap           `json:"caps,omitempty"`
	LowBalance *feedLowBalance      `json:"low_balance,omitempty"`
	TopUp      *feedTopUp           `json:"top_up,omitempty"`
	Policy     *feedPolicy          `json:"top_up_policy,omitempty"`
	HeldBack   *feedHeldBack        `json:"held_back,omitempty"`
	LabelKeys  *ballastv1.LabelKeys `json:"label_keys,omitempty"`

	feedCredit
}

type feedTopUp struct {
	ID          string `json:"id"`
	Previous    uint64 `json:"previous_sequence,omitempty"`
	Amount      string `json:"amount"`
	AmountUnits string `json:"amount_units"`
	Lease       uint32 `json:"lease"`
	Until       string `json:"until,omitempty"`
	LookupOnly  bool   `json:"lookup_only"`
	Ended       bool   `json:"ended"`
	NeedsCharge bool   `json:"needs_charge,omitempty"`
	priceView
}

type feedHeldBack struct {
	Obstacle string `json:"obstacle"`
	Until    string `json:"until,omitempty"`
}

type feedPolicy struct {
	Off            bool   `json:"off"`
	Threshold      string `json:"threshold,omitempty"`
	ThresholdUnits string `json:"threshold_units,omitempty"`
	Amount         string `json:"amount,omitempty"`
	AmountUnits    string `json:"amount_units,omitempty"`
	Target         string `json:"target,omitempty"`
	TargetUnits    string `json:"target_units,omitempty"`
	RoundTo        string `json:"round_to,omitempty"`
	RoundToUnits   string `json:"round_to_units,omitempty"`
	Source         string `json:"source_account,omitempty"`
	Payment        string `json:"payment_reference,omitempty"`
	IgnoreHolds    bool   `json:"ignore_holds,omitempty"`
	ExpiresIn      string `json:"expires_in,omitempty"`
	Resume         bool   `json:"resume,omitempty"`

	CountCap    *feedCount `json:"count_cap,omitempty"`
	SumCap      *feedCap   `json:"sum_cap,omitempty"`
	BackOff     string     `json:"back_off,omitempty"`
	KeyLifetime string     `json:"key_lifetime,omitempty"`
	priceView
}

type feedCount struct {
	Window string `json:"window"`
	Limit  int64  `json:"limit"`
}

type feedHold struct {
	ID             string `json:"id"`
	Previous       uint64 `json:"previous_sequence,omitempty"`
	Remaining      string `json:"remaining"`
	RemainingUnits string `json:"remaining_units"`
	Released       string `json:"released"`
	ReleasedUnits  string `json:"released_units"`
	Expires        string `json:"expires"`
	InParts        bool   `json:"in_parts"`
	Ended          bool   `json:"ended"`
}

type feedLimits struct {
	Floor          string `json:"floor"`
	FloorUnits     string `json:"floor_units"`
	Ceiling        string `json:"ceiling,omitempty"`
	CeilingUnits   string `json:"ceiling_units,omitempty"`
	DebtLimit      string `json:"debt_limit,omitempty"`
	DebtLimitUnits string `json:"debt_limit_units,omitempty"`
}

type feedFreeze struct {
	Frozen        bool `json:"frozen"`
	FrozenCredits bool `json:"frozen_credits"`
	Suspended     bool `json:"suspended,omitempty"`
}

type feedCap struct {
	Window     string `json:"window"`
	Limit      string `json:"limit"`
	LimitUnits string `json:"limit_units"`
}

type feedLowBalance struct {
	Threshold      string `json:"threshold"`
	ThresholdUnits string `json:"threshold_units"`
	Available      string `json:"available"`
	AvailableUnits string `json:"available_units"`
	IgnoreHolds    bool   `json:"ignore_holds,omitempty"`
}

func viewFeed(e *ballastv1.Entry) *feedView {
	d := denomination{ledger: e.GetLedger(), scale: e.GetScale()}
	amount := func(units int64) (text, digits string) { return d.format(units), strconv.FormatInt(units, 10) }
	v := &feedView{
		Sequence: e.GetSequence(), LogTime: timetext.FormatFixed(e.GetLogTime()), Kind: opinfo.KindName(e.GetKind()),
		Operation: e.GetOperationId(),
		Ledger:    e.GetLedger(), Scale: e.GetScale(), Asset: e.GetAsset(), DebitAccount: e.GetDebitAccount(),
		CreditAccount: e.GetCreditAccount(),
		EventTime:     timetext.Format(e.GetEventTime()), Code: e.GetCode(), CodeName: e.GetCodeName(), Reference: e.GetReference(),
		ReversedSequence: e.GetReversedSequence(), feedCredit: viewFeedCredit(e, d), Caller: e.GetCaller(),
		Inherited: activity.InheritedBy(e), GroupPlace: opinfo.GroupPlaceName(e), LabelKeys: e.GetLabelKeys(),
	}
	if v.DebitAccount != "" {
		v.Amount, v.AmountUnits = amount(e.GetAmount())
		v.DebitPosted, v.DebitPostedUnits = amount(e.GetDebitPosted())
	}
	if v.CreditAccount != "" {
		v.CreditPosted, v.CreditPostedUnits = amount(e.GetCreditPosted())
	}
	if e.GetAsked() != 0 {
		v.Asked, v.AskedUnits = amount(e.GetAsked())
	}
	if h := e.GetHold(); h != nil {
		v.Hold = &feedHold{
			ID: h.GetId(), Previous: h.GetPreviousSequence(), Expires: timetext.Format(h.GetExpires()), InParts: h.GetInParts(), Ended: h.GetEnded(),
		}
		v.Hold.Remaining, v.Hold.RemainingUnits = amount(h.GetRemaining())
		v.Hold.Released, v.Hold.ReleasedUnits = amount(h.GetReleased())
	}
	if l := e.GetLimits(); l != nil {
		v.Limits = &feedLimits{}
		v.Limits.Floor, v.Limits.FloorUnits = amount(l.GetFloor())
		if l.Ceiling != nil {
			v.Limits.Ceiling, v.Limits.CeilingUnits = amount(l.GetCeiling())
		}
		if l.GetDebtLimit() != 0 {
			v.Limits.DebtLimit, v.Limits.DebtLimitUnits = amount(l.GetDebtLimit())
		}
	}
	if f := e.GetFreeze(); f != nil {
		v.Freeze = &feedFreeze{f.GetFrozen(), f.GetFrozenCredits(), f.GetSuspended()}
	}
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_VELOCITY_SET || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET {
		caps := []feedCap{}
		for _, c := range e.GetCaps() {
			caps = append(caps, viewFeedCap(c, d))
		}
		v.Caps = &caps
	}
	if l := e.GetLowBalance(); l != nil {
		v.LowBalance = &feedLowBalance{IgnoreHolds: l.GetIgnoreHolds()}
		v.LowBalance.Threshold, v.LowBalance.ThresholdUnits = amount(l.GetThreshold())
		v.LowBalance.Available, v.LowBalance.AvailableUnits = amount(l.GetAvailable())
	}
	if u := e.GetTopUp(); u != nil {
		v.TopUp = &feedTopUp{
			ID: u.GetId(), Previous: u.GetPreviousSequence(), Lease: u.GetLease(), Until: timetext.Format(u.GetUntil()),
			LookupOnly: u.GetLookupOnly(), Ended: u.GetEnded(), NeedsCharge: u.GetNeedsCharge(),
			priceView: viewPrice(u.GetPrice(), u.GetCurrency(), d),
		}
		v.TopUp.Amount, v.TopUp.AmountUnits = amount(u.GetAmount())
	}
	if h := e.GetHeldBack(); h != nil {
		v.HeldBack = &feedHeldBack{Obstacle: obstacleName(h.GetObstacle()), Until: timetext.Format(h.GetUntil())}
	}
	if p := e.GetTopUpPolicy(); p != nil {
		v.Policy = viewFeedPolicy(p, d)
	}
	return v
}

func viewFeedCap(c *ballastv1.VelocityCap, d denomination) feedCap {
	v := feedCap{Window: time.Duration(c.GetWindow()).String()}
	v.Limit, v.LimitUnits = d.withUnits(c.GetLimit())
	return v
}

func viewFeedPolicy(p *ballastv1.SetTopUpPolicy, d denomination) *feedPolicy {
	v := &feedPolicy{
		Off: p.GetOff(), Source: p.GetSourceAccount(), Payment: p.GetPaymentReference(), IgnoreHolds: p.GetIgnoreHolds(), Resume: p.GetResume(),
	}
	if p.GetExpiresIn() != 0 {
		v.ExpiresIn = time.Duration(p.GetExpiresIn()).String()
	}
	if p.GetOff() {
		return v
	}
	v.Threshold, v.ThresholdUnits = d.withUnits(p.GetThreshold())
	v.Amount, v.AmountUnits = d.withUnits(p.GetAmount())
	v.Target, v.TargetUnits = d.withUnits(p.GetTarget())
	v.priceView = viewPrice(p.GetPrice(), p.GetCurrency(), d)
	v.RoundTo, v.RoundToUnits = d.unlessZero(p.GetRoundTo())
	v.BackOff, v.KeyLifetime = time.Duration(p.GetBackOff()).String(), time.Duration(p.GetKeyLifetime()).String()
	if c := p.GetCountCap(); c != nil {
		v.CountCap = &feedCount{Window: time.Duration(c.GetWindow()).String(), Limit: c.GetLimit()}
	}
	if c := p.GetSumCap(); c != nil {
		v.SumCap = new(viewFeedCap(c, d))
	}
	return v
}

// entryInWords describes an entry for people.
func entryInWords(e *ballastv1.Entry) string {
	d := denomination{ledger: e.GetLedger(), scale: e.GetScale()}
	text := e.GetLedger() + ": " + changeInWords(e, d) + sourcesInWords(e, d)
	if code, name := activity.EffectiveCode(e); code != 0 {
		text += ", code " + client.CodeLabel(code, name)
	}
	if e.GetReference() != "" {
		text += fmt.Sprintf(", reference %q", e.GetReference())
	}
	if caller := callername.Shown(e.GetCaller()); caller != "" {
		text += ", by " + caller
	}
	return text + ", operation " + cli.ShellWord(e.GetOperationId())
}

func changeInWords(e *ballastv1.Entry, d denomination) string {
	account := cli.ShellWord(e.GetCreditAccount())
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED:
		return fmt.Sprintf("ledger created: %s in steps of %s", e.GetAsset(), d.format(1))
	case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED:
		switch {
		case e.GetParent() != "":
			return "account " + account + " opened below " + cli.ShellWord(e.GetParent()) + labelKeysInWords(e)
		case activity.IsSystem(e.GetCreditAccount()):
			return "account " + account + " opened"
		}
		return "account " + account + " opened" + limitsInWords(e.GetLimits(), d) + labelKeysInWords(e)
	case ballastv1.EntryKind_ENTRY_KIND_LABELS_SET:
		return "account " + account + cmp.Or(labelKeysInWords(e), " keeps its labels")
	case ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET:
		return "account " + account + " has new limits" + limitsInWords(e.GetLimits(), d)
	case ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET:
		switch f := e.GetFreeze(); {
		case opinfo.AppliedElsewhere(e):
			return "an id that was " + activity.KindInWords(e)
		case f.GetSuspended():
			return "account " + account + " is suspended"
		case f.GetFrozenCredits():
			return "account " + account + " is frozen, for credits too"
		case f.GetFrozen():
			return "account " + account + " is frozen"
		}
		return "account " + account + " is unfrozen"
	case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CLOSED:
		return "account " + account + " is closed"
	case ballastv1.EntryKind_ENTRY_KIND_VELOCITY_SET, ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET:
		if caps := activity.CapsInWords(e, d.scale); caps != "" {
			return "account " + account + " has caps of " + caps + activity.ForCodes(e.GetOnly())
		}
		return "account " + account + " has no caps" + activity.ForCodes(e.GetOnly())
	case ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE_SET:
		if e.GetLowBalance().GetThreshold() == 0 {
			return "account " + account + " has no low-balance threshold"
		}
		return "account " + account + " has a low-balance threshold of " + d.format(e.GetLowBalance().GetThreshold())
	case ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE:
		return fmt.Sprintf("LOW BALANCE: account %s has %s available, below %s", account,
			d.format(e.GetLowBalance().GetAvailable()), d.format(e.GetLowBalance().GetThreshold()))
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_HELD_BACK:
		return "the top-up for " + cli.ShellWord(e.GetCreditAccount()) + " " + activity.HeldBackInWords(e.GetHeldBack())
	case ballastv1.EntryKind_ENTRY_KIND_BALANCE_RECOVERED:
		return fmt.Sprintf("account %s has %s available, and is no longer low", account, d.format(e.GetLowBalance().GetAvailable()))
	}
	if text := creditEntryInWords(e, d); text != "" {
		return text
	}
	if e.GetHold() != nil {
		return holdInWords(e, d)
	}
	if e.GetTopUp() != nil || e.GetTopUpPolicy() != nil {
		return topUpInWords(e, d)
	}
	return movementInWords(e, d)
}

func labelKeysInWords(e *ballastv1.Entry) string {
	if keys := activity.LabelKeysInWords(e.GetLabelKeys()); keys != "" {
		return ", labels: " + keys
	}
	return ""
}

func limitsInWords(l *ballastv1.LimitsAfter, d denomination) string {
	text := ", floor " + d.format(l.GetFloor())
	if l != nil && l.Ceiling != nil {
		text += ", ceiling " + d.format(l.GetCeiling())
	}
	if l.GetDebtLimit() != 0 {
		text += ", debt limit " + d.format(l.GetDebtLimit())
	}
	return text
}

// movementInWords describes a movement. If the entry has two sides, it shows both with their new
// balances.
func movementInWords(e *ballastv1.Entry, d denomination) string {
	text := opinfo.KindName(e.GetKind())
	switch {
	case e.GetReversedSequence() != 0:
		text += fmt.Sprintf(" of #%d", e.GetReversedSequence())
	case e.GetAsked() != 0:
		text = "at most " + d.format(e.GetAsked()) + ":"
	case e.GetOpeningBalance(), activity.BeginsCharge(e):
		text = activity.KindInWords(e)
	case e.GetOverrun():
		text = "overrun " + text
	}
	if e.GetDebitAccount() == "" {
		return text + " " + cli.ShellWord(e.GetCreditAccount())
	}
	return fmt.Sprintf("%s %s from %s (now %s) to %s (now %s)", text, d.format(e.GetAmount()),
		cli.ShellWord(e.GetDebitAccount()), d.format(e.GetDebitPosted()), cli.ShellWord(e.GetCreditAccount()), d.format(e.GetCreditPosted()))
}

func holdInWords(e *ballastv1.Entry, d denomination) string {
	h, account := e.GetHold(), cli.ShellWord(e.GetCreditAccount())
	hold := "hold " + cli.ShellWord(h.GetId())
	released := ""
	if h.GetReleased() != 0 {
		released = ", " + d.format(h.GetReleased()) + " released"
	}
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
		return fmt.Sprintf("%s: %s of %s until %s", hold, d.format(h.GetRemaining()), account, timetext.Words(h.GetExpires()))
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED:
		return fmt.Sprintf("%s of %s extended until %s", hold, account, timetext.Words(h.GetExpires()))
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED:
		left := ""
		if !h.GetEnded() {
			left = ", " + d.format(h.GetRemaining()) + " still held"
		}
		return fmt.Sprintf("%s: captured %s from %s (now %s) to %s (now %s)%s%s", hold, d.format(e.GetAmount()),
			cli.ShellWord(e.GetDebitAccount()), d.format(e.GetDebitPosted()), account, d.format(e.GetCreditPosted()), left, released)
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED:
		return hold + " of " + account + " voided" + released
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_EXPIRED:
		return hold + " of " + account + " expired" + released
	}
	return opinfo.KindName(e.GetKind()) + ": " + hold + " of " + account
}

func topUpInWords(e *ballastv1.Entry, d denomination) string {
	account, u := cli.ShellWord(e.GetCreditAccount()), e.GetTopUp()
	if p := e.GetTopUpPolicy(); p.GetOff() {
		return "account " + account + " is not topped up"
	} else if p != nil {
		much := "by " + activity.TopUpInWords(p, d.scale)
		if p.GetTarget() != 0 {
			much = "up to " + d.format(p.GetTarget())
		}
		return fmt.Sprintf("account %s is topped up %s below %s", account, much, d.format(p.GetThreshold()))
	}
	topUp := "top-up " + u.GetId() + " of " + activity.TopUpInWords(u, d.scale) + " for " + account
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED:
		return topUp + " is due"
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_LEASED:
		if u.GetLookupOnly() {
			return fmt.Sprintf("%s leased to be looked up until %s, lease %d", topUp, timetext.Words(u.GetUntil()), u.GetLease())
		}
		return fmt.Sprintf("%s leased until %s, lease %d", topUp, timetext.Words(u.GetUntil()), u.GetLease())
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED:
		bought := ""
		if e.GetGrant() != nil {
			bought = ", as a grant" + activity.EndInWords(e.GetGrant())
		}
		return fmt.Sprintf("%s succeeded: from %s (now %s), now %s%s", topUp, cli.ShellWord(e.GetDebitAccount()), d.format(e.GetDebitPosted()),
			d.format(e.GetCreditPosted()), bought)
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED:
		return topUp + " declined" + activity.NextTryInWords(u)
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN:
		return topUp + ": it is not known whether the charge succeeded; it stays open"
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED:
		return topUp + " taken back before it was leased"
	}
	return opinfo.KindName(e.GetKind()) + ": " + topUp
}
