package money

import (
	"bytes"
	"slices"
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
	words, numbers := splitWords(fold(nil, []byte(text)))
	if len(words)+len(numbers) == 0 { // a text of blanks or punctuation must not select every account
		fold = ledger.FoldCase
		words = [][]byte{fold(nil, []byte(text))}
	}
	isID := namesID(text)
	var values, bare []byte
	return func(id []byte, labels format.Labels) bool {
		values = values[:0]
		for _, value := range labels.All() {
			values = append(fold(values, value), 0xff) // no word has that byte
		}
		if numbers != nil {
			bare = appendWithoutSeparators(appendWithoutSeparators(bare[:0], values), id)
		}
		return containsAll(values, words) && containsAll(bare, numbers) || isID(id)
	}
}

func containsAll(text []byte, parts [][]byte) bool {
	return !slices.ContainsFunc(parts, func(part []byte) bool { return !bytes.Contains(text, part) })
}

// namesID returns the test whether a text is an id in any letter case. A text that ends in * needs
// to be only its beginning.
func namesID(text string) func(id []byte) bool {
	whole := ledger.FoldCase(nil, []byte(text))
	prefix, isPrefix := bytes.CutSuffix(whole, []byte("*"))
	var folded []byte
	return func(id []byte) bool {
		if !isPrefix || len(prefix) == 0 {
			return bytes.EqualFold(id, whole)
		}
		folded = ledger.FoldCase(folded[:0], id)
		return bytes.HasPrefix(folded, prefix)
	}
}

// phoneDigits is how many digits a text needs to count as a phone number. With fewer, "1.50" would
// find "150".
const phoneDigits = 6

// splitWords divides a text into words and the digits of phone numbers. Adjacent groups of digits
// are one number, unless a comma stands between them.
func splitWords(text []byte) (words, numbers [][]byte) {
	isWord := func(field []byte) bool {
		return bytes.ContainsFunc(appendWithoutSeparators(nil, field), func(r rune) bool { return r < '0' || r > '9' })
	}
	for part := range bytes.SplitSeq(text, []byte(",")) {
		for fields := bytes.Fields(part); len(fields) > 0; {
			end := slices.IndexFunc(fields, isWord)
			if end < 0 {
				end = len(fields)
			}
			if digits := appendWithoutSeparators(nil, bytes.Join(fields[:end], nil)); len(digits) >= phoneDigits {
				numbers = append(numbers, digits)
			} else {
				end = max(end, 1)
				words = append(words, fields[:end]...)
			}
			fields = fields[end:]
		}
	}
	return words, numbers
}

// appendWithoutSeparators appends a text without the characters that people write between the
// digits of a phone number.
func appendWithoutSeparators(dst, text []byte) []byte {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if !strings.ContainsRune("-+()./", r) && !unicode.IsSpace(r) && (r < utf8.RuneSelf || !unicode.Is(unicode.Pd, r)) {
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
