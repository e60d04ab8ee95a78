package money

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/limits"
)

func TestWordsFindNamesAsPeopleTypeThem(t *testing.T) {
	for _, c := range []struct{ first, last, found, missed string }{
		{"Inés", "García", "garcia|GARCÍA ines|Garci\u0301a|Garcia, Ines", "garcias|inesgarcia|ines scott| |,|'"},
		{"Rene\u0301e", "Roy", "Renée|renee", "renate"},
		{"Eli  Brandt", "O’Brien", "Eli Brandt|o'brien|obrien", "elibrandt"},
		{"Søren Łukasz", "Weiß", "soren lukasz weiss|WEIẞ", "weist"},
		{"İpek", "Yıldız", "ipek yildiz", "yaldiz"},
		{"Σωκράτης", "김민준", "ΣΩΚΡΑΤΗΣ|민준", "서준"},
		{"Dana", "+1 (415) 555-0134", "4155550134|+14155550134|415.555.0134|dana 5550134|555\u20110134|415 - 5550134", "4155550135|41555|eli 5550134"},
		{"Dana", "+14155550134", "415-555-0134|+1 415 555 0134|(415) 555-0134", "415-555-0135|1.41|-"},
		{"415", "5550134", "415, 555-0134", "4155550134|415 555-0134"},
		{"+1 212 019 9415", "55501", "212 019 9415|019 9415, 55501", "415 555 0199"},
	} {
		labels := format.NewLabels(map[string]string{"first": c.first, "last": c.last})
		for want, texts := range map[bool]string{true: c.found, false: c.missed} {
			for text := range strings.SplitSeq(texts, "|") {
				if hasWords(text)(nil, labels) != want {
					t.Errorf("%q finds %s %s: %t", text, c.first, c.last, !want)
				}
			}
		}
	}
}

func TestWordsFindAWholeIDInAnyLetterCase(t *testing.T) {
	for text, want := range map[string]bool{
		"ac7f-É": true, "AC7F-é": true, "ac7f": false, "ac7f-e": false, "aC7F*": true, "c7f*": false, "*": false,
	} {
		if hasWords(text)([]byte("AC7f-é"), nil) != want {
			t.Errorf("%q finds the account: %t", text, !want)
		}
	}
}

func TestWordsFindAPhoneNumberThatIsTheID(t *testing.T) {
	for text, id := range map[string]string{"+1 555 123 4567": "+15551234567", "415-555-0188": "4155550188", "4155550177": "415-555-0177"} {
		if has := hasWords(text); !has([]byte(id), nil) || has([]byte("4155550199"), nil) {
			t.Errorf("%q does not find only %s", text, id)
		}
	}
}

// A list must show at least the accounts that ballast each changes.
func FuzzWordsFindWhatSearchFinds(f *testing.F) {
	f.Add("Inés ", "Garcí", "a")
	f.Add("O", "'", "Brien")
	f.Add("e", "\u0301", "\U00010400")
	f.Fuzz(func(t *testing.T, before, part, after string) {
		value := before + part + after
		if limits.CheckLabel("name", value) != nil || limits.CheckLabel("name", part) != nil {
			return
		}
		if !hasWords(strings.ToUpper(part))(nil, format.NewLabels(map[string]string{"name": value})) {
			t.Errorf("%q does not find %q", part, value)
		}
	})
}

func BenchmarkSearchOfLabels(b *testing.B) {
	a := &ledger.Account{Labels: format.NewLabels(map[string]string{"name": "Inés García", "email": "billing7@example.com", "plan": "pro"})}
	filters := map[string]*ledger.Filter{"search": {Search: []byte("dana scott")}, "words": {HasWords: hasWords("dana scott")}}
	for _, name := range []string{"search", "words", "words", "search"} {
		b.Run(name, func(b *testing.B) {
			f := filters[name]
			for b.Loop() {
				f.Selects(a)
			}
		})
	}
}
