package ledger

import (
	"fmt"
	"slices"
	"strings"
	"time"
	_ "time/tzdata"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file has the words of stories about grants, allowances, overruns and budgets:
//
//	version-3                                      raises the cluster version
//	grant alice 5 expires=14d priority=10 free     also until=TIME
//	extend-grant g expires=30d; revoke g
//	allowance alice 20 month from=DATE zone=NAME rollover=40 times=12 now; allowance alice off
//	allowance alice 20 month from=DATE opening left=5 period-ends=DATE
//	revoke g 30; payout alice [85]; chargeback g [50]; chargeback #7
//	price=80, currency=USD, no-grants              words of grants, allowances, chargebacks, holds
//	child key team                                 opens an account with a parent
//	budget key 10/day 200/month zone=NAME from=DATE alert=80 (or alerts=50,80) only=1,2
//	extra key 5 day                                adds room to a calendar cap
//	overrun, opening, spend-grants, parts, ignore-holds, debt=50, buys=365d     of other operations
//	grants, all-grants, show-allowance, children ACCOUNT; entries FIRST      reads
//
// A time is a duration since the story's start, or an instant in the form of RFC 3339.

func (st *story) creditCommand(words []string) bool {
	switch words[0] {
	case "version-3":
		st.index++
		st.s.RaiseVersion(st.index, st.now, Version3)
		st.twin.RaiseVersion(st.index, st.now, Version3)
	case "grants":
		grants, _ := st.s.ActiveGrants([]byte(words[1]))
		st.printGrants(grants)
	case "all-grants":
		for before, more := uint64(0), true; more; more = before != 0 {
			var grants []Grant
			grants, before, _ = st.s.AllGrants([]byte(words[1]), before, 3)
			st.printGrants(grants)
		}
	case "show-allowance":
		a, _, _ := st.s.Allowance([]byte(words[1]), "")
		st.printf("%d, period %d from %s to %s, renews %t", a.Amount, a.Number, instant(a.Start), instant(a.End), a.Renews)
	case "children":
		children, _, _ := st.s.Children([]byte(words[1]), 0, 100)
		for i := range children {
			st.printf("%s", formatAccount(&children[i]))
		}
	case "entries":
		for _, e := range st.entries()[st.number(words[1])-1:] {
			st.printf("%s", st.formatEntry(&e))
		}
	default:
		return false
	}
	return true
}

func (st *story) entries() (entries []Entry) {
	for b := st.journal; len(b) > 0; {
		e, n, err := DecodeEntry(b)
		if err != nil {
			st.t.Fatal(err)
		}
		entries, b = append(entries, e), b[n:]
	}
	return entries
}

var periods = map[string]Period{"day": PeriodDay, "week": PeriodWeek, "month": PeriodMonth, "year": PeriodYear, "total": PeriodTotal}

func (st *story) creditKind(op *Operation, w []string, opt map[string]string) bool {
	t := &Terms{}
	switch w[0] {
	case "grant":
		op.Kind, op.Credit, op.Amount, t.Priority = KindGrant, []byte(w[1]), st.number(w[2]), 50
	case "extend-grant":
		op.Kind, t.Grant = KindExtendGrant, []byte(w[1])
	case "revoke":
		op.Kind, t.Grant, op.Amount = KindRevokeGrant, st.grantID(w[1]), st.allOrPart(w)
	case "payout":
		op.Kind, op.Debit, op.Amount = KindPayout, []byte(w[1]), st.allOrPart(w)
	case "chargeback":
		op.Kind, op.Amount = KindChargeback, st.allOrPart(w)
		st.namePayment(op, t, w[1])
	case "child":
		op.Kind, op.Credit, t.Parent = KindCreateAccount, []byte(w[1]), []byte(w[2])
	case "allowance":
		op.Kind, op.Credit, t.Allowance = KindSetAllowance, []byte(w[1]), &AllowanceTerms{Off: true}
		if w[2] != "off" {
			t.Priority, t.Allowance = 50, &AllowanceTerms{
				Amount: st.number(w[2]), Schedule: st.schedule(op, w[3], opt), Now: slices.Contains(w, "now"),
				Rollover: st.option(opt, "rollover"), Times: uint32(st.option(opt, "times")),
			}
		}
	case "budget":
		op.Kind, op.Credit = KindSetVelocity, []byte(w[1])
		for _, word := range w[2:] {
			limit, period, _ := strings.Cut(word, "/")
			t.Caps = append(t.Caps, CalendarCap{
				Schedule: st.schedule(op, period, opt), Limit: st.number(limit), AlertPercent: uint8(st.option(opt, "alert")),
				HasAlerts: opt["alerts"] != "", Alerts: NewAlerts(numbersOf[uint8](st, opt["alerts"])...),
			})
		}
	case "extra":
		op.Kind, op.Credit, op.Amount, t.Period = KindAddExtra, []byte(w[1]), st.number(w[2]), periods[w[3]]
	default:
		return false
	}
	op.Terms = t
	return true
}

// allOrPart returns the amount that follows what an operation names, or 0.
func (st *story) allOrPart(w []string) int64 {
	if len(w) < 3 {
		return 0
	}
	return st.number(w[2])
}

// namePayment names a payment by its id, or by #SEQUENCE, and looks it up as a leader does.
func (st *story) namePayment(op *Operation, t *Terms, name string) {
	if number, ok := strings.CutPrefix(name, "#"); ok {
		op.Entry = uint64(st.number(number))
		if op.Original = st.original(op.Entry); op.Original.Kind != 0 {
			op.Facts = &Facts{Source: SourceOf(&st.entries()[op.Entry-1])}
		}
		return
	}
	t.Payment = []byte(name)
	for _, e := range st.entries() {
		if Asked(e.Kind) && string(e.OperationID) == name {
			op.Original, op.Facts = OriginalOf(&e), &Facts{Source: SourceOf(&e), Payment: e.Sequence}
			return
		}
	}
}

// option returns a number, or 0 if it is not given.
func (st *story) option(opt map[string]string, name string) int64 {
	if opt[name] == "" {
		return 0
	}
	return st.number(opt[name])
}

func (st *story) schedule(op *Operation, period string, opt map[string]string) Schedule {
	v := Schedule{Period: periods[period], Zone: opt["zone"]}
	if months, ok := strings.CutSuffix(period, "months"); ok {
		v.Period, v.Length = PeriodMonth, st.number(months)
	} else if v.Period == 0 {
		v.Period, v.Length = PeriodFixed, st.duration(period)
	}
	if from, ok := opt["from"]; ok {
		v.From = storyStart + st.duration(from+"T00:00:00Z")
	}
	if v.Zone != "" {
		op.Facts = &Facts{Zones: []Zone{zoneOf(v.Zone)}}
	}
	return v
}

// zoneOf returns a zone's rules for the years 2023 to 2032. All its changes are on the half hour.
func zoneOf(name string) Zone {
	location, err := time.LoadLocation(name)
	if err != nil {
		panic(err)
	}
	z, from := Zone{Name: name}, time.Date(2023, 1, 1, 0, 0, 0, 0, time.UTC).In(location)
	for at := from; at.Year() < 2033; at = at.Add(30 * time.Minute) {
		if _, offset := at.Zone(); len(z.Shifts) == 0 {
			z.Shifts = []Shift{{At: 0, Offset: int32(offset)}}
		} else if int32(offset) != z.Shifts[len(z.Shifts)-1].Offset {
			z.Shifts = append(z.Shifts, Shift{At: uint32(at.Unix()), Offset: int32(offset)})
		}
	}
	return z
}

func (st *story) addTerms(op *Operation, w []string, opt map[string]string) {
	t := *op.GetTerms()
	has := func(word string) bool { return slices.Contains(w, word) }
	t.Overrun, t.SpendGrants, t.InParts = has("overrun"), has("spend-grants"), has("parts")
	t.IgnoreHolds, t.Free = has("ignore-holds"), has("free")
	t.NoGrants, t.OpeningBalance = has("no-grants"), has("opening")
	t.NoDebtLimit, t.ZeroDebtLimit = has("no-debt-limit"), has("zero-debt-limit")
	for name, value := range opt {
		switch name {
		case "expires", "buys":
			t.Lifetime = st.duration(value)
		case "until":
			t.Expires = storyStart + st.duration(value)
		case "priority":
			t.Priority = uint8(st.number(value))
		case "price":
			t.HasPrice, t.Price = true, st.number(value)
		case "currency":
			t.Currency = value
		case "only":
			t.HasOnly, t.Only = true, NewCodeSet(numbersOf[uint32](st, value)...)
		case "debt":
			t.HasDebtLimit, t.DebtLimit = true, st.number(value)
		}
	}
	st.addPlanTerms(&t, w, opt)
	if op.Terms = nil; !t.Empty() {
		op.Terms = &t
	}
	if op.Kind == KindReverse && st.s.Version() >= Version3 && op.Entry <= st.s.Sequence() {
		op.Facts = &Facts{Source: SourceOf(&st.entries()[op.Entry-1])}
	}
}

func instant(at int64) string {
	if at == 0 {
		return "never"
	}
	return time.Unix(0, at).UTC().Format(time.RFC3339)
}

// grantID returns the id of the grant that a story shows by a word.
func (st *story) grantID(word string) []byte {
	for _, e := range st.entries() {
		if g := e.More().Grant; g != nil && shortID(g.ID) == word {
			return g.ID
		}
	}
	return []byte(word)
}

// shortID cuts a derived id, which no story spells out.
func shortID(id []byte) string {
	if len(id) == UUIDTextLen {
		return string(id[:4])
	}
	return string(id)
}

func (st *story) printGrants(grants []Grant) {
	for _, g := range grants {
		line := fmt.Sprintf("%s: %d, left %d", shortID([]byte(g.ID)), g.Amount, g.Left)
		for i, n := range []int64{g.Held, g.Spent, g.Expired, g.Revoked, g.Carried} {
			if n != 0 {
				line += fmt.Sprintf(", %s %d", []string{"held", "spent", "expired", "revoked", "carried"}[i], n)
			}
		}
		if g.Price != 0 {
			line += strings.TrimRight(fmt.Sprintf(", worth %d of %d %s", g.Deferred, g.Price, g.Currency), " ")
		}
		st.printf("%s%s, ends %s", line, formatPlanGrant(&g), instant(g.Expires))
	}
}

func formatCredit(a *Account) (s string) {
	if a.Granted != 0 {
		s += fmt.Sprintf(" granted %d", a.Granted)
	}
	s += ifSet(" restricted ", a.Restricted)
	if a.DebtLimit != 0 {
		s += fmt.Sprintf(" debt limit %d", a.DebtLimit)
	}
	if a.Parent != "" {
		s += " parent " + a.Parent
	}
	s += formatCalendarCaps(a.CalendarCaps)
	for _, list := range a.CodeCaps {
		s += ";" + forCodes(list.Only) + formatCalendarCaps(list.CalendarCaps)
		for _, c := range list.Caps {
			if c.Window != 0 {
				s += fmt.Sprintf(" rolling cap %d of %d", c.Counted, c.Limit)
			}
		}
	}
	return s
}

// refuser says which level and cap refused, if the result names them.
func (st *story) refuser(res *Result) string {
	if res.Level == 0 && res.Cap == 0 {
		return ""
	}
	r := st.s.RefuserOf(res, st.now)
	switch {
	case r.Cap == nil:
	case r.Cap.Window == 0:
		return fmt.Sprintf(" by %s, cap %d%s, room at %s", r.Account, r.Cap.Limit, forCodes(NewCodeSet(r.Code)), instant(r.Cap.RoomAt))
	default:
		return fmt.Sprintf(" by %s, rolling cap %d%s, room at %s", r.Account, r.Cap.Limit, forCodes(NewCodeSet(r.Code)), instant(r.Cap.RoomAt))
	}
	return " by " + r.Account
}

var entryNames = map[EntryKind]string{
	EntryCredit: "credit", EntryDebit: "debit", EntryTransfer: "transfer", EntryAccountCreated: "opened", EntryReversal: "reversal",
	EntryHoldCreated: "hold", EntryHoldCaptured: "capture", EntryHoldVoided: "void", EntryHoldExpired: "hold expired",
	EntryLowBalance: "low", EntryTopUpOpened: "top-up opened", EntryTopUpSucceeded: "top-up succeeded",
	EntryGrantCreated: "grant", EntryGrantExtended: "extended", EntryGrantRevoked: "revoked", EntryGrantExpired: "expired",
	EntryGrantScheduled: "scheduled", EntryGrantStarted: "started", EntryGrantEnding: "ending", EntryAllowanceAlert: "alert",
	EntryAllowanceSet: "allowance set", EntryAllowanceGranted: "allowance", EntryGrantCarried: "carried", EntryCapAlert: "alert",
	EntryDebtPaid: "debt paid", EntryPayout: "payout", EntryChargeback: "chargeback",
	EntryCodeCapsSet: "caps set", EntryCapExtraAdded: "extra", EntryCapRefused: "refusal", EntryBalanceRecovered: "recovered",
	EntryTopUpHeldBack: "held back", EntryPastPayment: "past payment",
}

func (st *story) formatEntry(e *Entry) string {
	name, named := entryNames[e.Kind]
	if !named {
		name = fmt.Sprint("kind ", e.Kind)
	}
	line, x := fmt.Sprintf("#%d %s %s", e.Sequence, name, shortID(e.OperationID)), e.More()
	if e.HasDebit {
		line += fmt.Sprintf(": %d from %s to %s", e.Amount, st.s.idAt(e.DebitSlot), st.s.idAt(e.CreditSlot))
	} else {
		line += fmt.Sprintf(" of %s", st.s.idAt(e.CreditSlot))
	}
	for _, p := range x.Parts {
		line += fmt.Sprintf(", %s %d", shortID(p.Grant), p.Amount) + strings.Repeat(" released", int(bit(p.Released)))
		line += strings.Repeat(" charged back", int(bit(p.ChargedBack))) + formatValue(p.Value)
	}
	if g := x.Grant; g != nil && g.Value.Priced {
		line += fmt.Sprintf(", price %d%s", g.Price, formatValue(g.Value))
	}
	if b := x.Chargeback; b != nil {
		line += fmt.Sprintf(", %d%s of #%d, expired %d worth %d", b.Amount, b.Currency, b.Payment, b.Expired, b.Breakage)
	}
	if h := e.HeldBack; h != nil {
		line += fmt.Sprintf(", by the %s until %s", obstacleNames[h.Obstacle], instant(h.Until))
	}
	line += formatPlanEntry(e)
	if x.Disputed != 0 {
		line += fmt.Sprintf(", disputed %+d", x.Disputed)
	}
	for _, l := range x.Levels {
		line += fmt.Sprintf(", via %s", st.s.idAt(l.Slot))
	}
	if x.Alert != nil {
		line += fmt.Sprintf(", used %d of %d", x.Alert.Used, x.Alert.Limit)
	}
	line += formatCapEntry(e)
	if x.Due != 0 {
		line += ", due " + instant(x.Due)
	}
	return line
}

func formatValue(v Value) string {
	if !v.Priced {
		return ""
	}
	return fmt.Sprintf(" (%+d to %d%s)", v.Change, v.After, v.Currency)
}
