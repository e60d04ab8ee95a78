// Package tokensecret recognises the secrets of tokens in text, so that a secret that was given in
// place of a name is not sent, logged or printed.
package tokensecret

import (
	"regexp"
	"slices"
)

// Prefix begins every secret that Ballast makes.
const Prefix = "ballast_"

// Placeholder stands for a secret in redacted text.
const Placeholder = Prefix + "[secret]"

var (
	// whole has the two forms: 32 bytes in base64 for a program, and 52 characters of base32 for a
	// session of the console.
	whole = regexp.MustCompile(`^` + Prefix + `([\w-]{42}[AEIMQUYcgkosw048]|[A-Z2-7]{52})$`)
	// part also matches a secret that was cut short, or that runs into the next word.
	part = regexp.MustCompile(Prefix + `[\w-]{24,}`)
)

// Is reports whether text has exactly the form of a secret. An id or a file name is very unlikely
// to have it.
func Is(text string) bool { return whole.MatchString(text) && looksRandom(text) }

// Find returns the distinct whole secrets in text.
func Find(text string) []string {
	found := slices.DeleteFunc(part.FindAllString(text, -1), func(word string) bool { return !Is(word) })
	slices.Sort(found)
	return slices.Compact(found)
}

// Contains reports whether text has a secret, or most of one.
func Contains(text string) bool { return Redact(text) != text }

// Redact replaces each secret in text with Placeholder.
func Redact(text string) string {
	return part.ReplaceAllStringFunc(text, func(found string) string {
		if looksRandom(found) {
			return Placeholder
		}
		return found
	})
}

// looksRandom tells a secret from the name of a token or a metric, which has no capitals, and from
// a file name with a time. Fewer than one in a million secrets has under three capitals.
func looksRandom(text string) bool {
	capitals := 0
	for _, c := range text {
		if c >= 'A' && c <= 'Z' {
			capitals++
		}
	}
	return capitals >= 3
}
