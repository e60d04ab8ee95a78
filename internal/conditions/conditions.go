// Package conditions describes everything that Ballast reports to operators as wrong. The table has
// one row for each kind of condition. The status, the doctor, the console, the metrics and the
// manual take names, severities and remedies from it.
package conditions

import (
	"fmt"
	"slices"
	"strings"
)

// Severity says how serious a condition is. Higher is worse. The numbers are on the wire.
type Severity int

// Severities.
const (
	// Note: good to know, and not urgent.
	Note Severity = iota + 1
	// Warning: callers notice nothing yet, but act soon.
	Warning
	// Critical: callers notice it, or will at the next failure.
	Critical
)

// String returns the severity in one word.
func (s Severity) String() string {
	return [...]string{"none", "note", "warning", "critical"}[min(max(s, 0), Critical)]
}

// MarshalText implements encoding.TextMarshaler.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Kind is a row of the table.
type Kind struct {
	// Name is on the wire, in JSON and in metrics, so it never changes.
	Name string
	// Severity is the usual severity. Cause says when another one applies.
	Severity Severity
	// Cause says when the condition holds, Do is the remedy, and DoNot would make it worse.
	Cause, Do, DoNot string
	// Runbook is the path of a page in docs/runbooks, or empty.
	Runbook string
	// Alerts names the rules in deploy/alerts that report the condition.
	Alerts []string
}

var table []*Kind

// define adds a row to the table. runbook is a file name, and alerts are separated by spaces.
func define(name string, severity Severity, runbook, alerts, cause, do, doNot string) *Kind {
	if runbook != "" {
		runbook = "docs/runbooks/" + runbook
	}
	k := &Kind{Name: name, Severity: severity, Cause: cause, Do: do, DoNot: doNot, Runbook: runbook, Alerts: strings.Fields(alerts)}
	table = append(table, k)
	return k
}

// All returns the rows of the table.
func All() []*Kind { return slices.Clone(table) }

// New returns a condition of this kind. The arguments describe what was found.
func (k *Kind) New(format string, args ...any) Condition {
	return Condition{Check: k.Name, Severity: k.Severity, What: fmt.Sprintf(format, args...), Do: k.Do, DoNot: k.DoNot, Page: k.Runbook}
}

// Is reports whether a condition is of this kind.
func (k *Kind) Is(c Condition) bool { return c.Check == k.Name }

// Condition is one problem that was found. Kind.New makes it.
type Condition struct {
	// Check is the name of its kind.
	Check    string   `json:"check"`
	Severity Severity `json:"severity"`
	// Member is the affected member; empty if it is the whole cluster, or several members. A
	// member's parts leave it empty for that member itself.
	Member string `json:"member"`
	// What describes the problem, Do the remedy, and DoNot what would make it worse.
	What  string `json:"what"`
	Do    string `json:"do"`
	DoNot string `json:"do_not"`
	// Page is the runbook; empty if there is none.
	Page string `json:"page"`
}

// About returns the condition with the affected member.
func (c Condition) About(member string) Condition {
	c.Member = member
	return c
}

// CriticalIf returns the condition, raised to Critical if critical is true.
func (c Condition) CriticalIf(critical bool) Condition {
	if critical {
		c.Severity = Critical
	}
	return c
}

// Advise returns the condition with a more exact remedy than its row has.
func (c Condition) Advise(format string, args ...any) Condition {
	c.Do = fmt.Sprintf(format, args...)
	return c
}

// String returns the problem and its remedy as one clause.
func (c Condition) String() string {
	text := c.What + ": " + c.Do
	if c.Member != "" {
		text = c.Member + ": " + text
	}
	if c.Page != "" {
		text += " (" + c.Page + ")"
	}
	return text
}
