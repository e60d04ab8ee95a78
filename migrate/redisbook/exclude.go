package redisbook

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
)

// Exclusions name keys that have no balances. The zero value names none.
type Exclusions struct{ pattern *regexp.Regexp }

// ParseExclusions reads patterns in which * stands for any text. A pattern names keys, or fields of
// a hash as "KEY FIELD".
func ParseExclusions(patterns []string) (Exclusions, error) {
	if len(patterns) == 0 {
		return Exclusions{}, nil
	}
	var alternatives []string
	for _, pattern := range patterns {
		alternatives = append(alternatives, strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*"))
	}
	pattern, err := regexp.Compile("(?s)^(" + strings.Join(alternatives, "|") + ")$")
	return Exclusions{pattern}, err
}

// has reports whether a key is excluded or, if field is not empty, that field.
func (e Exclusions) has(key, field string) bool {
	return e.pattern != nil && (e.pattern.MatchString(key) || field != "" && e.pattern.MatchString(key+" "+field))
}

// Has reports whether a whole key is excluded.
func (e Exclusions) Has(key string) bool { return e.has(key, "") }

// bookkeepingWords name what programs keep beside balances.
var bookkeepingWords = cells.SetOf(`total, totals, sum, count, counter, lock, locks, mutex, version, seq, sequence, nonce,
	updated, timestamp, ts, last, tmp, temp, backup, meta, config, stats, limit, reserved, pending, held, history`)

// suspects finds the keys that are probably no balances, by the ids that they would give accounts.
type suspects struct {
	// named have ids such as "total" or "alice:lock". byParts has the others, by how many colons
	// their ids have.
	named   examples
	byParts map[int]*examples
}

// examples counts keys, and keeps the first few.
type examples struct {
	count int
	first []string
}

const shownExamples = 5

func (e *examples) add(count int, keys ...string) {
	e.count += count
	e.first = append(e.first, keys[:min(len(keys), shownExamples-len(e.first))]...)
}

// see takes an account, and its key as an exclusion would name it.
func (s *suspects) see(account, key string) {
	words := strings.FieldsFunc(strings.ToLower(account), func(r rune) bool { return r == ':' || r == '_' })
	if slices.ContainsFunc(words, bookkeepingWords.Has) {
		s.named.add(1, key)
		return
	}
	colons := strings.Count(account, ":")
	if s.byParts == nil {
		s.byParts = map[int]*examples{}
	}
	if s.byParts[colons] == nil {
		s.byParts[colons] = &examples{}
	}
	s.byParts[colons].add(1, key)
}

// warning names the suspects, or returns "". Customers are taken to have the shortest form of id
// that is common, because each customer may have several longer keys beside the balance.
func (s *suspects) warning() string {
	const rare = 20 // a form is rare if another form has over 20 times as many keys
	most := 0
	for _, form := range s.byParts {
		most = max(most, form.count)
	}
	var found examples
	found.add(s.named.count, s.named.first...)
	sawCustomers := false
	for _, colons := range slices.Sorted(maps.Keys(s.byParts)) {
		if form := s.byParts[colons]; !sawCustomers && form.count*rare >= most {
			sawCustomers = true
		} else {
			found.add(form.count, form.first...)
		}
	}
	if found.count == 0 {
		return ""
	}
	quoted := make([]string, len(found.first))
	for i, key := range found.first {
		quoted[i] = fmt.Sprintf("%.80q", key)
	}
	return fmt.Sprintf("%s, such as %s. --exclude leaves keys out; in its pattern, * stands for any text",
		render.Count(found.count, "key matches but is probably not a balance", "keys match but are probably not balances"),
		strings.Join(quoted, ", "))
}
