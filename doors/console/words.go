package console

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"html/template"
	"net/url"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// words are the functions with which templates format values.
var words = template.FuncMap{
	"money":   money,
	"grouped": grouped,
	"amount":  amountText,
	"url":     url.Parse,
	"aligned": aligned,
	"short":   trimAmounts,
	"capital": capitalized,
	"nameOf":  nameOf,
	"zeroCap": hasZeroCap,
	"debt":    (*ballastv1.Account).GetDebt,
	"labels":  labelsOf,
	"inert":   inert,
	"bytes":   render.Bytes,
	"ends": func(nanoseconds, now int64) string {
		if nanoseconds > now {
			return "in " + left(time.Duration(nanoseconds-now))
		}
		return "has expired"
	},
	"age":     func(nanoseconds int64) string { return left(time.Duration(nanoseconds)) },
	"old":     isOld,
	"entries": entriesInWords,
	"count":   plural,
	"used":    func(size, free uint64) uint64 { return size - min(free, size) },
	"bar":     bar,
	"meter":   meter,
	"trim":    func(doNot string) string { return strings.TrimPrefix(doNot, "do not ") },
	"file":    func(name string) string { return Path + "files/" + name + "?v=" + version(name) },
}

// meter shows usage as a bar, in the colour of the member's own judgement of the free space. It
// shows nothing if the size is unknown.
func meter(used, size uint64, room fmt.Stringer) template.HTML {
	if size == 0 {
		return ""
	}
	percent := int(min(100, used*100/size))
	switch _, level, _ := strings.Cut(room.String(), "_ROOM_"); level {
	case "LOW":
		return bar(percent, "warn")
	case "TIGHT", "FULL":
		return bar(percent, "bad")
	}
	return bar(percent, "good")
}

// share returns a part's percentage of a whole, rounded down.
func share(part, whole int64) int {
	if whole == 0 {
		return 0
	}
	return int(float64(part) * 100 / float64(whole))
}

// bar shows a share in the colour of a class: good, warn, bad, or that of a code.
func bar(percent int, class string) template.HTML {
	const form = `<svg class="bar %s" role="meter" aria-label="Share" aria-valuenow="%[2]d"><rect width="%[2]d%%" height="100%%"/></svg>`
	return template.HTML(fmt.Sprintf(form, class, percent)) // digits and constants only
}

// oldAnswer is the age from which a page says that its member has not heard from a leader.
const oldAnswer = 3 * time.Second

func isOld(s *ballastv1.ReadState) bool {
	return s.GetStale() && (s.GetAge() < 0 || s.GetAge() > int64(oldAnswer))
}

// left formats a duration in its largest unit.
func left(d time.Duration) string {
	switch {
	case d <= 0:
		return "no time"
	case d < time.Minute:
		return plural(int(d/time.Second)+1, "second")
	case d < 2*time.Hour:
		return plural(int(d/time.Minute), "minute")
	case d < 48*time.Hour:
		return plural(int(d/time.Hour), "hour")
	}
	return plural(int(d/(24*time.Hour)), "day")
}

func entriesInWords(n any) string {
	if count := fmt.Sprint(n); count != "1" {
		return count + " entries"
	}
	return "1 entry"
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// capitalized returns an English text with a capital first letter.
func capitalized(text string) string {
	if text == "" {
		return ""
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// version returns the version of a file, so that browsers cache the file until it changes.
func version(name string) string {
	text, err := files.ReadFile("files/" + name)
	if err != nil {
		panic(err) // it is embedded in this program
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:6])
}
