package laws

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// step is one line of a history. It names things so that it keeps its meaning if other steps are
// removed.
type step struct {
	// actions are one operation, or an atomic group.
	actions []action
	// jump moves the clock. With outage, the member restarts and has no tick before the next step.
	jump   time.Duration
	outage bool
	raise  bool
	// twin is what a second run does instead, and part an amount that it needs for that.
	twin twin
	part int64
}

// action is an operation whose references a run fills in: see run.resolve.
type action struct {
	format.Operation
	// account is the account whose version, open top-up or grant is meant.
	account string
	// nth selects a grant by its place in the order of spending, from 1.
	nth int
	// payment selects one of the account's payments, from 1.
	payment int
	// of is the id of the operation to reverse. excess means its second entry.
	of     string
	excess bool
	// guard has the facts by which a leader asks for the guards against mistakes.
	guard guard
}

// guard has the fields of format.Facts with these names.
type guard struct{ Guarded, Confirmed, Merges bool }

// resumesOnly reports whether the action resumes a policy and has no terms.
func (a *action) resumesOnly() bool {
	return a.Kind == format.KindSetTopUp && a.TopUp.Threshold == 0 && !a.TopUp.Off
}

func (s step) clone() step {
	s.actions = slices.Clone(s.actions)
	for i := range s.actions {
		s.actions[i].Operation = cloneOperation(s.actions[i].Operation)
	}
	return s
}

func cloneOperation(op format.Operation) format.Operation {
	if op.TopUp != nil {
		op.TopUp = new(*op.TopUp)
	}
	if op.Terms != nil {
		op.Terms = new(*op.Terms)
		op.Terms.Caps = slices.Clone(op.Terms.Caps)
		if op.Terms.Allowance != nil {
			op.Terms.Allowance = new(*op.Terms.Allowance)
		}
	}
	return op
}

// plumbing has the fields of an operation that are no options: the client or the leader sets them.
var plumbing = []string{"ID", "UUID", "Attempt", "Kind", "IssuedAt", "Searched", "Found", "Facts", "Original", "HoldEnd", "Caller"}

// eachOption visits the options of an operation, with names such as Terms.Allowance.Amount.
func eachOption(op *format.Operation, visit func(name string, v reflect.Value)) {
	walk("", reflect.ValueOf(op), visit)
}

func walk(name string, v reflect.Value, visit func(string, reflect.Value)) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Pointer:
		if !v.IsNil() {
			walk(name, v.Elem(), visit)
		}
	case t.Kind() == reflect.Struct:
		for i := range t.NumField() {
			switch f := t.Field(i); {
			case !f.IsExported(), name == "" && slices.Contains(plumbing, f.Name):
			case f.Anonymous:
				walk(name, v.Field(i), visit)
			default:
				walk(strings.TrimPrefix(name+"."+f.Name, "."), v.Field(i), visit)
			}
		}
	case t.Kind() == reflect.Array, t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			walk(name, v.Index(i), visit)
			if v.Index(i).CanUint() && v.Index(i).IsZero() {
				break // a list of numbers ends at its first 0
			}
		}
	default:
		visit(name, v)
	}
}

func (a *action) String() string {
	words := []string{string(a.ID) + ":", choiceOf(a.Kind).name}
	if a.of != "" {
		words = append(words, a.of)
	}
	if a.excess {
		words = append(words, "(its excess)")
	}
	if a.guard.Guarded {
		words = append(words, fmt.Sprintf("%+v", a.guard))
	}
	if a.payment != 0 {
		words = append(words, fmt.Sprintf("(payment %d of %s)", a.payment, a.account))
	}
	if a.nth != 0 {
		words = append(words, fmt.Sprintf("(grant %d of %s)", a.nth, a.account))
	} else if a.Kind == format.KindLeaseTopUp || a.Kind == format.KindSettleTopUp {
		words = append(words, "(of "+a.account+")")
	}
	eachOption(&a.Operation, func(name string, v reflect.Value) {
		if name = name[strings.LastIndex(name, ".")+1:]; !v.IsZero() {
			words = append(words, name+formatOption(name, v))
		}
	})
	return strings.Join(words, " ")
}

func formatOption(name string, v reflect.Value) string {
	switch value := v.Interface().(type) {
	case bool:
		return ""
	case []byte:
		return "=" + string(value)
	case format.Period:
		return "=" + cmp.Or(format.PeriodNames[value], "fixed")
	case format.TopUpOutcome:
		return "=" + [...]string{"", "succeeded", "declined", "unknown"}[value]
	}
	switch name {
	case "Expires", "From", "EventTime", "Starts":
		return "=" + formatTime(v.Int())
	case "Timeout", "Lifetime", "Length", "Window", "BackOff", "KeyLifetime", "Warn":
		if v.Int() <= 12 {
			return fmt.Sprint("=", v.Int(), " months")
		}
		return "=" + formatDuration(time.Duration(v.Int()))
	}
	return fmt.Sprint("=", v.Interface())
}

func formatTime(at int64) string { return time.Unix(0, at).UTC().Format("2006-01-02T15:04") }

func formatDuration(d time.Duration) string {
	if d%day == 0 {
		return fmt.Sprintf("%dd", d/day)
	}
	return fmt.Sprintf("%gh", d.Hours())
}

func (s *step) String() string {
	var text string
	switch {
	case s.raise:
		text = "raise the cluster version"
	case s.outage:
		text = "an outage of " + formatDuration(s.jump)
	case s.jump != 0:
		text = "the clock jumps by " + formatDuration(s.jump)
	}
	for i := range s.actions {
		if i > 0 {
			text += " & "
		}
		text += s.actions[i].String()
	}
	if s.twin != alike {
		text += " [" + strings.ReplaceAll(twinTexts[s.twin], "PART", fmt.Sprint(s.part)) + "]"
	}
	return text
}

// describe returns an account's money and counts in one line.
func describe(r *Reading) string {
	var b strings.Builder
	if r.Parent == "" {
		fmt.Fprintf(&b, " plain %d", r.Plain())
	}
	if r.Held != 0 {
		fmt.Fprintf(&b, ", held %d", r.Held)
	}
	for _, g := range r.Grants {
		name := [...]string{"", g.ID, "allowance", "rollover", "top-up"}[g.Origin]
		if g.Free {
			name = "free " + name
		}
		fmt.Fprintf(&b, ", %s has %d", name, g.Left)
		if g.Waiting != 0 {
			fmt.Fprintf(&b, " and %d waiting", g.Waiting)
		}
		if g.Held != 0 {
			fmt.Fprintf(&b, " and %d held", g.Held)
		}
	}
	for _, c := range r.CalendarCaps {
		fmt.Fprintf(&b, ", used %d of %d", c.Used, c.Limit)
	}
	if r.Policy.Open != "" {
		fmt.Fprintf(&b, ", a top-up of %d is open", r.TopUp.Amount)
	}
	return r.ID + ":" + strings.TrimPrefix(b.String(), ",")
}
