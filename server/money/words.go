package money

import (
	"bytes"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/runes"
	"golang.org/x/text/transform"
	"golang.org/x/text/unicode/norm"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// hasWords returns the test for AccountFilter.words. It is for one goroutine.
func hasWords(text string) func(id []byte, labels format.Labels) bool {
	fold := plainForms().fold
	words := bytes.FieldsFunc(fold(nil, []byte(text)), func(r rune) bool { return unicode.IsSpace(r) || r == ',' })
	if len(words) == 0 { // a text of blanks or punctuation must not select every account
		fold = ledger.FoldCase
		words = [][]byte{fold(nil, []byte(text))}
	}
	wholeID, numbers := []byte(text), phoneNumbers(words)
	var values, bare []byte
	return func(id []byte, labels format.Labels) bool {
		values, bare = values[:0], bare[:0]
		for _, value := range labels.All() {
			values = append(fold(values, value), 0xff) // no word has that byte
		}
		if numbers != nil {
			bare = appendWithoutSeparators(bare, values)
		}
		for i, word := range words {
			if !bytes.Contains(values, word) && (numbers[i] == nil || !bytes.Contains(bare, numbers[i])) {
				return bytes.EqualFold(id, wholeID)
			}
		}
		return true
	}
}

// phoneDigits is how many digits a text needs to count as a phone number. With fewer, "1.50" would
// find "150".
const phoneDigits = 6

// phoneNumbers returns the digits of the words that are parts of a phone number, by the words'
// places. It returns nil if the words have no such number.
func phoneNumbers(words [][]byte) map[int][]byte {
	numbers, count := map[int][]byte{}, 0
	for i, word := range words {
		digits := appendWithoutSeparators([]byte{}, word)
		if !bytes.ContainsFunc(digits, func(r rune) bool { return r < '0' || r > '9' }) {
			numbers[i] = digits
			count += len(digits)
		}
	}
	if count < phoneDigits {
		return nil
	}
	return numbers
}

// appendWithoutSeparators appends a text without the characters that people write between the
// digits of a phone number.
func appendWithoutSeparators(dst, text []byte) []byte {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if !strings.ContainsRune(" -+()./", r) && (r < utf8.RuneSelf || !unicode.Is(unicode.Pd, r)) {
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}

// foldTable has each character of Unicode's basic plane without its case and accents. A search
// looks at every label, and a look-up is much faster than the transformation.
type foldTable [1 << 16]string

var plainForms = sync.OnceValue(func() *foldTable {
	plain := transform.Chain(norm.NFKD, cases.Fold(), runes.Remove(runes.In(unicode.Mn)))
	// Unicode does not decompose these.
	others := strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ð", "d", "ħ", "h", "þ", "th", "æ", "ae", "œ", "oe", "’", "", "ʼ", "")
	table := new(foldTable)
	for r := range rune(len(table)) {
		form, _, _ := transform.Bytes(plain, ledger.FoldCase(nil, []byte(string(r)))) // none of these steps can fail
		table[r] = others.Replace(string(form))
	}
	return table
})

// fold appends a text without its letter case, accents and apostrophes.
func (t *foldTable) fold(dst, text []byte) []byte {
	for size := 0; len(text) > 0; text = text[size:] {
		var r rune
		r, size = utf8.DecodeRune(text)
		switch {
		case r == '\'':
		case r < utf8.RuneSelf:
			dst = append(dst, t[r][0])
		case int(r) < len(t):
			dst = append(dst, t[r]...)
		default:
			dst = ledger.FoldCase(dst, text[:size])
		}
	}
	return dst
}
