package main

import (
	"strconv"
	"time"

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
	Final       bool   `json:"final,omitempty"`
	Reason      string `json:"reason,omitempty"`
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
	RetryCard      bool   `json:"retry_card,omitempty"`
	CollectDebt    bool   `json:"collect_debt,omitempty"`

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
	feedAlreadyUsed
}

// feedAlreadyUsed is the count with which an entry has started a cap, if it names one.
type feedAlreadyUsed struct {
	AlreadyUsed      string `json:"already_used,omitempty"`
	AlreadyUsedUnits string `json:"already_used_units,omitempty"`
}

func viewAlreadyUsed(units *int64, d denomination) (v feedAlreadyUsed) {
	if units != nil {
		v.AlreadyUsed, v.AlreadyUsedUnits = d.withUnits(*units)
	}
	return v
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
		if activity.StatedDebtLimit(l) != nil {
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
			LookupOnly: u.GetLookupOnly(), Ended: u.GetEnded(), NeedsCharge: u.GetNeedsCharge(), Final: u.GetFinal(), Reason: u.GetReason(),
			priceView: viewPrice(u.GetPrice(), u.GetCurrency(), d),
		}
		v.TopUp.Amount, v.TopUp.AmountUnits = amount(u.GetAmount())
	}
	if h := e.GetHeldBack(); h != nil {
		v.HeldBack = &feedHeldBack{Obstacle: opinfo.ObstacleName(h.GetObstacle()), Until: timetext.Format(h.GetUntil())}
	}
	if p := e.GetTopUpPolicy(); p != nil {
		v.Policy = viewFeedPolicy(p, d)
	}
	return v
}

func viewFeedCap(c *ballastv1.VelocityCap, d denomination) feedCap {
	v := feedCap{Window: time.Duration(c.GetWindow()).String(), feedAlreadyUsed: viewAlreadyUsed(c.AlreadyUsed, d)}
	v.Limit, v.LimitUnits = d.withUnits(c.GetLimit())
	return v
}

func viewFeedPolicy(p *ballastv1.SetTopUpPolicy, d denomination) *feedPolicy {
	v := &feedPolicy{
		Off: p.GetOff(), Source: p.GetSourceAccount(), Payment: p.GetPaymentReference(), IgnoreHolds: p.GetIgnoreHolds(), Resume: p.GetResume(),
		RetryCard: p.GetRetryCard(), CollectDebt: p.GetCollectDebt(),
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
