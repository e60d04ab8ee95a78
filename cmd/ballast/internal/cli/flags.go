package cli

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// GivenOr returns the value of a flag if the user gave it, and otherwise the present setting. So a
// command that changes one setting keeps the others.
func GivenOr[T any](flags *pflag.FlagSet, name string, given, present T) T {
	if flags.Changed(name) {
		return given
	}
	return present
}

// Excludes refuses a command line that has a flag together with one of the others.
func Excludes(flags *pflag.FlagSet, name string, others ...string) error {
	for _, other := range others {
		if flags.Changed(name) && flags.Changed(other) {
			return Usagef("--%s and --%s cannot be used together", name, other)
		}
	}
	return nil
}

// WarnIgnored warns of each named flag that the user gave, if ignored is true. when completes the
// sentence "--flag is ignored".
func (a *App) WarnIgnored(ignored bool, when string, names ...string) {
	for _, name := range names {
		if ignored && a.flags.Changed(name) {
			a.Note("warning: --%s is ignored %s", name, when)
		}
	}
}

// CheckListed refuses a list flag that is given without an element, as by an unset variable. It
// would select everything.
func CheckListed(flags *pflag.FlagSet, name string, list []string) error {
	if flags.Changed(name) && len(list) == 0 {
		return Usagef("--%s is empty: give it a value, or leave the flag out", name)
	}
	return nil
}

// Rare is the annotation that MarkRare sets. Its value is the page.
const Rare = "rare"

// MarkRare marks flags that few people need. --help only names them. "ballast help" describes them,
// and refers to the page of the manual.
func MarkRare(flags *pflag.FlagSet, page string, names ...string) {
	for _, name := range names {
		// Fails for unknown names; TestHelpFitsTheScreen notices.
		_ = flags.SetAnnotation(name, Rare, []string{page})
	}
}

// NotEmpty returns a text flag that refuses an empty value. Otherwise a script with an unset
// variable would get today's balances for those of a month.
func NotEmpty(text *string) pflag.Value { return notEmpty{text} }

type notEmpty struct{ text *string }

func (n notEmpty) String() string { return *n.text }

func (notEmpty) Type() string { return "string" }

func (n notEmpty) Set(text string) error {
	if text == "" {
		return errors.New("the value must not be empty")
	}
	*n.text = text
	return nil
}

// ParseLogTime parses a log time, which must be later than 1970. Without an offset it is in UTC.
func ParseLogTime(what, text string) (time.Time, error) { return ParseLogTimeIn(what, text, time.UTC) }

// ParseLogTimeIn is like ParseLogTime, but a time without an offset is in zone.
func ParseLogTimeIn(what, text string, zone *time.Location) (time.Time, error) {
	at, err := period.ParseInstant(text, zone)
	if err != nil {
		return at, Usagef("%s: %v", what, err)
	}
	if at.UnixNano() <= 0 {
		return at, Usagef("%s %s: want a time after 1970", what, text)
	}
	return at, nil
}

// ParseKinds reads the values of --kind. Each may be a list with commas.
func ParseKinds(names []string) (kinds []ballastv1.EntryKind, err error) {
	if len(names) == 0 {
		return nil, nil
	}
	for name := range strings.SplitSeq(strings.Join(names, ","), ",") {
		wireName := strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
		if strings.HasPrefix(wireName, "WRITE_OFF") {
			return nil, Usagef("--kind %q: a write-off is a credit with the mark write_off, so give --kind credit. "+
				"To see what has undone one, give --kind reversal", name)
		}
		kind, ok := ballastv1.EntryKind_value["ENTRY_KIND_"+wireName]
		if !ok || kind == 0 {
			return nil, Usagef("--kind %q: want one of %s", name, strings.Join(kindNames(), ", "))
		}
		kinds = append(kinds, ballastv1.EntryKind(kind))
	}
	return kinds, nil
}

// kindNames returns the names of all kinds of entries, in the order of their numbers.
func kindNames() (names []string) {
	numbers := make([]int32, 0, len(ballastv1.EntryKind_name))
	for n := range ballastv1.EntryKind_name {
		if n != 0 {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	for _, n := range numbers {
		names = append(names, opinfo.KindName(ballastv1.EntryKind(n)))
	}
	return names
}
