package cells

import (
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Name normalises a name, such as an account's. It removes the blanks around it and unifies
// accents: macOS writes é as two characters, other systems as one, and both look the same.
func Name(text string) string { return Unicode17.Name(text) }

// Name is the function Name in this version of Unicode.
func (u Unicode) Name(text string) string {
	for i := range len(text) {
		if c := text[i]; c >= 0x80 || c <= ' ' && (i == 0 || i == len(text)-1) {
			return u.normalise(norm.NFC, strings.TrimFunc(text, blank))
		}
	}
	return text
}

// Alike returns the same text for names that people may confuse. It ignores blanks, accents, letter
// case, leading zeros, an apostrophe before a number, and a full stop or comma at the end.
func Alike(name string) string {
	folded := strings.Map(func(r rune) rune {
		if blank(r) || unicode.Is(unicode.Mn, r) || unicode.Is(unicode.Cf, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKD.String(WithoutApostrophe(name)))
	if trimmed := strings.TrimLeft(strings.TrimRight(folded, ".,;"), "0"); trimmed != "" {
		return trimmed
	}
	return folded
}

var shortened = regexp.MustCompile(`^[0-9](?:[.,][0-9]+)?[eE]\+[0-9]+$`)

// Shortened reports whether a spreadsheet shortened a long number to something like 1.23457E+15.
// Its last digits are lost.
func Shortened(name string) bool { return shortened.MatchString(name) }
