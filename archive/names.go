package archive

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The folders of a history.
const (
	logFolder        = "log"
	basesFolder      = "bases"
	trialsFolder     = "trials"
	settingsFolder   = "settings"
	neighboursFolder = "neighbours"
)

// nameTime is how names contain a time: exact, and without characters that a file system refuses.
const nameTime = "20060102T150405.000000000Z"

func formatNameTime(nanoseconds int64) string {
	return time.Unix(0, nanoseconds).UTC().Format(nameTime)
}

// The parsers below ignore errors. They accept a name only if formatting gives the same name again.

func parseNameTime(text string) int64 {
	t, _ := time.Parse(nameTime, text)
	return t.UnixNano()
}

func parseNumber(text string) uint64 {
	n, _ := strconv.ParseUint(text, 10, 64)
	return n
}

// fields returns the first four fields of a name in a folder. Missing ones are empty.
func fields(name, folder string) (f [4]string) {
	copy(f[:], strings.Split(strings.TrimPrefix(name, folder+"/"), "-"))
	return f
}

// Log is what the name of a log object says.
type Log struct {
	// First is the index of its first entry. End is the moment after its last one.
	First uint64
	End   Moment
	// HasPoint means that its header has the Point at its end. If not, End has only an index.
	HasPoint bool
}

// NewLog describes the object with the log entries from first to last. point is the state after
// them, or nil.
func NewLog(first, last uint64, point *Point) Log {
	if point == nil {
		return Log{First: first, End: Moment{Index: last}}
	}
	return Log{First: first, End: point.Moment(), HasPoint: true}
}

// Name returns the object's name.
func (l Log) Name() string {
	name := fmt.Sprintf("%s/%020d-%020d", logFolder, l.First, l.End.Index)
	if l.HasPoint {
		name += fmt.Sprintf("-%s-%d", formatNameTime(l.End.Time), l.End.Sequence)
	}
	return name
}

func parseLog(name string) (Log, bool) {
	f := fields(name, logFolder)
	l := Log{First: parseNumber(f[0]), End: Moment{Index: parseNumber(f[1])}, HasPoint: f[2] != ""}
	if l.HasPoint {
		l.End.Time, l.End.Sequence = parseNameTime(f[2]), parseNumber(f[3])
	}
	return l, l.Name() == name && l.First >= 1 && l.First <= l.End.Index && l.End.Index+1 != 0
}

// BaseName is what the name of a base says. The zero value stands for the empty state before the
// first log entry, which needs no object.
type BaseName struct {
	Moment
	// Sum tells bases of one moment apart, whose pages lie in different objects.
	Sum string
	// HasTail is part of the name so that programs that know no Tail ignore the base.
	HasTail bool
}

const tailSuffix = "-tail"

// Name returns the object's name.
func (b BaseName) Name() string {
	name := fmt.Sprintf("%s/%020d-%s-%d-%s", basesFolder, b.Index, formatNameTime(b.Time), b.Sequence, b.Sum)
	if b.HasTail {
		name += tailSuffix
	}
	return name
}

func parseBaseName(name string) (BaseName, bool) {
	f := fields(name, basesFolder)
	b := BaseName{Index: parseNumber(f[0]), Time: parseNameTime(f[1]), Sequence: parseNumber(f[2]), Sum: f[3]}
	b.HasTail = strings.HasSuffix(name, tailSuffix)
	return b, b.Name() == name && b.Index > 0
}

// TrialName returns the name of the object that records a good trial restore.
func TrialName(at time.Time) string { return trialsFolder + "/" + formatNameTime(at.UnixNano()) }

func parseTrial(name string) (time.Time, bool) {
	at := time.Unix(0, parseNameTime(fields(name, trialsFolder)[0])).UTC()
	return at, TrialName(at) == name
}
