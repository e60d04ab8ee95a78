// Package unwell names the causes for which a member cannot serve callers, so that the log, the
// status, the doctor and the metrics use the same words.
package unwell

// Cause is one word. It is a label of metrics and a value on the wire, so it never changes.
type Cause string

// The causes. Text explains them.
const (
	Unreachable Cause = "unreachable"
	Disk        Cause = "disk"
	Answers     Cause = "answers"
	Work        Cause = "work"
	Reads       Cause = "reads"
)

// Text says what is wrong with the member.
func (c Cause) Text() string {
	switch c {
	case Unreachable:
		return "the other members get no answer at its client address"
	case Disk:
		return "its disk is slow"
	case Answers:
		return "its answers come late, because its network is bad or it is short of processor time"
	case Work:
		return "its work takes long, because it is short of processor time, its links to the members are bad, or a part of it hangs"
	case Reads:
		return "reads of history from its disk hang or fail"
	}
	return string(c) // from a newer release
}

// MayBeLoad reports whether callers' work could be behind the cause.
func (c Cause) MayBeLoad() bool { return c == Work || c == Answers }
