package cells

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/unicode/rangetable"
)

// Unicode reads texts as one version of Unicode does, whichever version Go's tables have. Accounts
// and operation ids are made from the results, so rows would be imported twice if they changed.
//
// Unicode never changes how its assigned characters are normalised, or which of them differ only in
// letter case. So it is enough to leave alone the characters that a version has not assigned.
type Unicode struct{ assigned *unicode.RangeTable }

var (
	// Unicode17 is the version by which files are read. It must never be raised.
	Unicode17 = Unicode{rangetable.Assigned("17.0.0")}
	// Unicode15 is the version by which Ballast 0.13.0 and older read them.
	Unicode15 = Unicode{rangetable.Assigned("15.0.0")}
)

func (u Unicode) lacks(r rune) bool { return r >= utf8.RuneSelf && !unicode.Is(u.assigned, r) }

// Covers reports whether the version has all characters of a text. Later versions then read the
// text in the same way.
func (u Unicode) Covers(text string) bool { return !strings.ContainsFunc(text, u.lacks) }

// normalise normalises the parts of a text between the characters that the version lacks.
func (u Unicode) normalise(form norm.Form, text string) string {
	var done strings.Builder
	for {
		at := strings.IndexFunc(text, u.lacks)
		if at < 0 {
			return done.String() + form.String(text)
		}
		_, size := utf8.DecodeRuneInString(text[at:])
		done.WriteString(form.String(text[:at]) + text[at:at+size])
		text = text[at+size:]
	}
}

func (u Unicode) toLower(r rune) rune {
	if lower := unicode.ToLower(r); !u.lacks(r) && !u.lacks(lower) {
		return lower
	}
	return r
}

// Fold returns the same text for column names that differ only in letter case, blanks, the width of
// letters or how accents are encoded.
func (u Unicode) Fold(name string) string {
	words := strings.FieldsFunc(u.normalise(norm.NFKC, name), func(r rune) bool { return unicode.IsSpace(r) || r == '_' || r == '\uFEFF' })
	return strings.Map(u.toLower, strings.Join(words, " "))
}
