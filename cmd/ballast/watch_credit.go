package main

import (
	"strconv"

	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// feedCredit is what an entry of the feed says about grants, allowances, overruns and budgets, in
// JSON.
type feedCredit struct {
	DueTime      string            `json:"due_time,omitempty"`
	Parts        []feedPart        `json:"parts,omitempty"`
	Grant        *feedGrant        `json:"grant,omitempty"`
	Overrun      bool              `json:"overrun,omitempty"`
	Excess       string            `json:"excess,omitempty"`
	ExcessUnits  string            `json:"excess_units,omitempty"`
	Spenders     []string          `json:"spenders,omitempty"`
	Payer        string            `json:"payer,omitempty"`
	Parent       string            `json:"parent,omitempty"`
	Allowance    *feedAllowance    `json:"allowance,omitempty"`
	CalendarCaps []feedCalendarCap `json:"calendar_caps,omitempty"`
	Alert        *feedAlert        `json:"alert,omitempty"`
	Only         []string          `json:"only,omitempty"`
	Cap          *calendarCapView  `json:"cap,omitempty"`
	RefusingCap  *refusingCapView  `json:"refusing_cap,omitempty"`
	activity.Shortfall

	Chargeback     *activity.Chargeback `json:"chargeback,omitempty"`
	Disputed       string               `json:"disputed,omitempty"`
	DisputedUnits  string               `json:"disputed_units,omitempty"`
	OtherDebt      string               `json:"other_debt,omitempty"`
	OtherDebtUnits string               `json:"other_debt_units,omitempty"`
	ReversesPayout bool                 `json:"reverses_payout,omitempty"`
	PausesTopUps   bool                 `json:"pauses_top_ups,omitempty"`
	Renewal        bool                 `json:"renewal,omitempty"`
	ChargedHold    string               `json:"charged_hold,omitempty"`
	OpeningBalance bool                 `json:"opening_balance,omitempty"`

	Unpaid       string `json:"unpaid,omitempty"`
	UnpaidUnits  string `json:"unpaid_units,omitempty"`
	WriteOff     bool   `json:"write_off,omitempty"`
	BadDebt      string `json:"bad_debt,omitempty"`
	BadDebtUnits string `json:"bad_debt_units,omitempty"`

	DebitRestricted       string              `json:"debit_restricted,omitempty"`
	DebitRestrictedUnits  string              `json:"debit_restricted_units,omitempty"`
	CreditRestricted      string              `json:"credit_restricted,omitempty"`
	CreditRestrictedUnits string              `json:"credit_restricted_units,omitempty"`
	AllowanceAlert        *feedAllowanceAlert `json:"allowance_alert,omitempty"`
}

// feedPart is a grant's share in an entry, with all that the entry says about that grant.
type feedPart struct {
	activity.Part
	First        uint64 `json:"first_sequence"`
	Held         string `json:"held"`
	HeldUnits    string `json:"held_units"`
	Waiting      string `json:"waiting,omitempty"`
	WaitingUnits string `json:"waiting_units,omitempty"`
	Restricted   bool   `json:"restricted,omitempty"`
}

func viewFeedParts(e *ballastv1.Entry, d denomination) (parts []feedPart) {
	for i, part := range activity.PartsOf(e) {
		p := e.GetParts()[i]
		v := feedPart{Part: part, First: p.GetFirstSequence(), Restricted: p.GetRestricted()}
		v.Held, v.HeldUnits = d.withUnits(p.GetHeld())
		v.Waiting, v.WaitingUnits = d.unlessZero(p.GetWaiting())
		parts = append(parts, v)
	}
	return parts
}

type feedAllowanceAlert struct {
	Name    string `json:"name,omitempty"`
	Percent uint32 `json:"percent"`
	periodUseView
	StartedAt string `json:"started_at"`
	EndsAt    string `json:"ends_at"`
}

type feedGrant struct {
	ID          string `json:"id"`
	First       uint64 `json:"first_sequence"`
	Origin      string `json:"origin,omitempty"`
	Priority    uint32 `json:"priority"`
	Free        bool   `json:"free"`
	Amount      string `json:"amount"`
	AmountUnits string `json:"amount_units"`
	Left        string `json:"left"`
	LeftUnits   string `json:"left_units"`
	Held        string `json:"held"`
	HeldUnits   string `json:"held_units"`
	ExpiresAt   string `json:"expires_at,omitempty"`

	Value *activity.Value `json:"value,omitempty"`
	grantExtrasView
}

type feedAllowance struct {
	Off           bool    `json:"off"`
	Amount        string  `json:"amount,omitempty"`
	AmountUnits   string  `json:"amount_units,omitempty"`
	Every         string  `json:"every,omitempty"`
	From          string  `json:"from,omitempty"`
	Timezone      string  `json:"timezone,omitempty"`
	Rollover      string  `json:"rollover,omitempty"`
	RolloverUnits string  `json:"rollover_units,omitempty"`
	Times         uint32  `json:"times,omitempty"`
	Priority      *uint32 `json:"priority,omitempty"`
	Free          bool    `json:"free,omitempty"`
	priceView
	allowanceExtrasView
	Prorate bool `json:"prorate,omitempty"`
	Now     bool `json:"now,omitempty"`

	OpeningBalance bool   `json:"opening_balance,omitempty"`
	Left           string `json:"left,omitempty"`
	LeftUnits      string `json:"left_units,omitempty"`
	PeriodEndsAt   string `json:"period_ends_at,omitempty"`
}

type feedCalendarCap struct {
	Period       string   `json:"period"`
	Limit        string   `json:"limit"`
	LimitUnits   string   `json:"limit_units"`
	Timezone     string   `json:"timezone,omitempty"`
	From         string   `json:"from,omitempty"`
	AlertPercent uint32   `json:"alert_percent,omitempty"`
	Alerts       []uint32 `json:"alerts,omitempty"`
	feedAlreadyUsed
}

type feedAlert struct {
	Cap        feedCalendarCap `json:"cap"`
	Used       string          `json:"used"`
	UsedUnits  string          `json:"used_units"`
	StartedAt  string          `json:"started_at"`
	ResetsAt   string          `json:"resets_at"`
	Extra      string          `json:"extra,omitempty"`
	ExtraUnits string          `json:"extra_units,omitempty"`
}

func viewFeedCredit(e *ballastv1.Entry, d denomination) feedCredit {
	amount := func(units int64) (text, digits string) { return d.format(units), strconv.FormatInt(units, 10) }
	calendarCap := func(c *ballastv1.CalendarCap) feedCalendarCap {
		one := feedCalendarCap{Period: c.GetPeriod(), Timezone: c.GetTimezone(), From: c.GetFrom(), AlertPercent: c.GetAlertPercent()}
		one.Alerts = c.GetAlerts()
		if c != nil {
			one.feedAlreadyUsed = viewAlreadyUsed(c.AlreadyUsed, d)
		}
		one.Limit, one.LimitUnits = amount(c.GetLimit())
		return one
	}
	v := feedCredit{
		DueTime: dueTime(e), Parts: viewFeedParts(e, d), Overrun: e.GetOverrun(), Shortfall: activity.ShortfallOf(e),
		Spenders: e.GetSpenders(), Payer: e.GetPayer(), Parent: e.GetParent(),
		Chargeback: activity.ChargebackOf(e), ReversesPayout: e.GetReversesPayout(), OpeningBalance: e.GetOpeningBalance(),
		PausesTopUps: e.GetPausesTopUps(), ChargedHold: e.GetChargedHold(), WriteOff: e.GetWriteOff(), Renewal: e.GetRenewal(),
	}
	v.Disputed, v.DisputedUnits = d.unlessZero(e.GetDisputed())
	v.Unpaid, v.UnpaidUnits = d.unlessZero(e.GetUnpaid())
	v.BadDebt, v.BadDebtUnits = d.unlessZero(e.GetBadDebt())
	v.OtherDebt, v.OtherDebtUnits = d.unlessZero(e.GetOtherDebt())
	v.Excess, v.ExcessUnits = d.unlessZero(e.GetExcess())
	v.DebitRestricted, v.DebitRestrictedUnits = d.unlessZero(e.GetDebitRestricted())
	v.CreditRestricted, v.CreditRestrictedUnits = d.unlessZero(e.GetCreditRestricted())
	if a := e.GetAllowanceAlert(); a != nil {
		v.AllowanceAlert = &feedAllowanceAlert{
			Name: a.GetName(), Percent: a.GetPercent(), periodUseView: viewPeriodUse(a.GetCredit(), a.GetSpent(), d),
			StartedAt: timetext.Format(a.GetStartedAt()), EndsAt: timetext.Format(a.GetEndsAt()),
		}
	}
	if g := e.GetGrant(); g != nil {
		v.Grant = &feedGrant{
			ID: g.GetId(), First: g.GetFirstSequence(), Origin: activity.OriginName(g.GetOrigin()), Priority: g.GetPriority(),
			Free: g.GetFree(), ExpiresAt: timetext.Format(g.GetExpiresAt()), Value: activity.ValueOf(g.GetValue(), d.scale),
			grantExtrasView: viewGrantExtras(g, d),
		}
		v.Grant.Amount, v.Grant.AmountUnits = amount(g.GetAmount())
		v.Grant.Left, v.Grant.LeftUnits = amount(g.GetLeft())
		v.Grant.Held, v.Grant.HeldUnits = amount(g.GetHeld())
	}
	if a := e.GetAllowance(); a != nil {
		v.Allowance = &feedAllowance{
			Off: a.GetOff(), Every: a.GetEvery(), From: a.GetFrom(), Timezone: a.GetTimezone(), Times: a.GetTimes(),
			Priority: a.Priority, Free: a.GetFree(), priceView: viewPrice(a.GetPrice(), a.GetCurrency(), d),
			allowanceExtrasView: viewAllowanceExtras(a), Prorate: a.GetProrate(), Now: a.GetNow(),
		}
		if a.GetOpeningBalance() {
			v.Allowance.OpeningBalance, v.Allowance.PeriodEndsAt = true, timetext.Format(a.GetPeriodEndsAt())
			v.Allowance.Left, v.Allowance.LeftUnits = amount(a.GetLeft())
		}
		if !a.GetOff() {
			v.Allowance.Amount, v.Allowance.AmountUnits = amount(a.GetAmount())
			v.Allowance.Rollover, v.Allowance.RolloverUnits = amount(a.GetRollover())
		}
	}
	for _, c := range e.GetCalendarCaps() {
		v.CalendarCaps = append(v.CalendarCaps, calendarCap(c))
	}
	if a := e.GetAlert(); a != nil {
		v.Alert = &feedAlert{
			Cap: calendarCap(a.GetCap()), StartedAt: timetext.Format(a.GetStartedAt()), ResetsAt: timetext.Format(a.GetResetsAt()),
		}
		v.Alert.Used, v.Alert.UsedUnits = amount(a.GetUsed())
		if a.GetExtra() != 0 {
			v.Alert.Extra, v.Alert.ExtraUnits = amount(a.GetExtra())
		}
	}
	if v.Only, v.RefusingCap = e.GetOnly(), viewRefusingCap(e.GetRefusingCap(), d); e.GetCap() != nil {
		v.Cap = new(viewCalendarCap(e.GetCap(), d))
	}
	return v
}

// dueTime returns an entry's due time in the form of its log time; empty if it has none.
func dueTime(e *ballastv1.Entry) string {
	if e.GetDueTime() == 0 {
		return ""
	}
	return timetext.FormatFixed(e.GetDueTime())
}
