// Package redisids carries applied ids between Redis and Ballast.
//
// A script recognises a repeated call by a marker: a key, a field of a hash, or a member of a set.
// Rules translate between markers and the ids that the Redis door gives to the same calls. A
// Carrier reads the markers of a server, and uses up their ids in Ballast.
package redisids

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/scriptcheck"
)

// Types of keys, as Redis names them.
const (
	String = "string"
	Hash   = "hash"
	Set    = "set"
)

// Rules say where a Redis has ids. The zero value knows of none.
type Rules struct {
	// Unknown says, for each script whose ids cannot be found, why not and what to do.
	Unknown []string
	// Warnings are for the operator.
	Warnings []string

	rules    []rule
	patterns []scripts.Expression // of the keys; none: any key that a rule fits
	balances *redisbook.Book
	// hasUUIDs means that a key which was found by its value is a bare UUID. Otherwise such ids are
	// taken for those that Ballast's libraries make, which no script gets.
	hasUUIDs bool
}

// rule is the marker of one script, and the id that is declared for it.
type rule struct {
	scriptcheck.Marker
	id scripts.Expression
	// byValue means that any key could be the marker, so only its value tells.
	byValue bool
	// isHold means that the marker is a reservation, which other scripts read and delete.
	isHold bool
}

var anyText = scripts.Term{Kind: scripts.Key, Index: 1}

// NewRules finds the markers of declared scripts, whose texts are in sources. patterns, such as
// "paid:*", name the keys that have ids. If no script has its marker there, each such key is an id.
// Keys that have balances are never ids.
func NewRules(ctx context.Context, declared scripts.Scripts, sources map[string]string, patterns []string, balances *redisbook.Book) (
	*Rules, error,
) {
	r := &Rules{balances: balances}
	for _, text := range patterns {
		before, after, hasStar := strings.Cut(text, "*")
		if text == "" || strings.ContainsAny(before+after, `*?[]\`) {
			return nil, fmt.Errorf("%q: expected a key, or a pattern with one *, such as 'paid:*'", text)
		}
		pattern := scripts.Expression{{Text: before}}
		if hasStar {
			pattern = append(pattern, anyText)
		}
		if after != "" {
			pattern = append(pattern, scripts.Term{Text: after})
		}
		r.patterns = append(r.patterns, pattern)
	}
	for _, hash := range slices.Sorted(maps.Keys(declared)) {
		// Only one call ends a hold, and Ballast has no hold that Redis has made.
		if script := declared[hash]; script.ID != nil && !script.Do.EndsHold() {
			if err := r.add(ctx, hash, sources[hash], script); err != nil {
				r.Unknown = append(r.Unknown, fmt.Sprintf("the ids of script %.8s cannot be found: %v", hash, err))
			}
		}
	}
	ofScripts := r.rules
	for _, pattern := range r.patterns {
		if !slices.ContainsFunc(ofScripts, func(rule rule) bool { return mayOverlap(pattern, rule.Key) }) {
			r.rules = append(r.rules, rule{Marker: scriptcheck.Marker{Place: scripts.Place{Key: pattern}, Type: String, Value: "1"}, id: pattern})
		}
	}
	// If two scripts can have the same marker, it belongs to the one that spells out more of its
	// name. After that, the longer lifetime counts. 0 is the longest.
	slices.SortStableFunc(r.rules, func(a, b rule) int {
		return cmp.Or(cmp.Compare(len(constantsOf(b.Key, b.Field)), len(constantsOf(a.Key, a.Field))),
			cmp.Compare(uint64(b.Lifetime-1), uint64(a.Lifetime-1)))
	})
	return r, ctx.Err()
}

func (r *Rules) add(ctx context.Context, hash, source string, script scripts.Script) error {
	marker, err := scriptcheck.FindMarker(ctx, source, script)
	if err != nil {
		return err
	}
	isArgument := len(marker.Key.Inputs()) == len(marker.Key)
	added := rule{Marker: marker, id: script.ID, isHold: script.Do == scripts.Hold, byValue: isArgument && len(r.patterns) == 0}
	switch {
	case added.byValue && (marker.Type != String || marker.Value == ""):
		return fmt.Errorf("the calling program chooses the keys that hold the ids (%s). Name them with --ids, such as --ids 'paid:*'", marker.Key)
	case added.byValue:
		r.Warnings = append(r.Warnings, fmt.Sprintf("the program chooses the keys for the ids of script %.8s, so every other key that "+
			"holds %q counts as an id. Name them with --ids, such as --ids 'paid:*'", hash, marker.Value))
	case len(r.patterns) > 0 && !slices.ContainsFunc(r.patterns, func(p scripts.Expression) bool { return mayOverlap(p, marker.Key) }):
		return fmt.Errorf("--ids leaves out their keys, %s. Add a pattern for those keys to --ids", marker.Key)
	}
	if i := slices.IndexFunc(r.rules, added.sharesIDs); i >= 0 {
		r.Unknown = append(r.Unknown, fmt.Sprintf("script %.8s keeps its ids in %s, and another one in %s, but their declarations make "+
			"the same ids. A call of one script would be mistaken for a retry of the other. Use the ids from the drafts of ballast "+
			"redis scripts",
			hash, marker.Place, r.rules[i].Place))
	}
	r.rules = append(r.rules, added)
	return nil
}

// sharesIDs reports whether two scripts keep ids apart that are the same for Ballast.
func (r rule) sharesIDs(other rule) bool {
	ours, theirs := constantsOf(r.Key, r.Field), constantsOf(other.Key, other.Field)
	return constantsOf(r.id) == constantsOf(other.id) && ours != theirs && ours != "" && theirs != ""
}

// constantsOf joins the parts of expressions that are the same in every call.
func constantsOf(all ...scripts.Expression) string { return inputs{}.fill(slices.Concat(all...)) }

func mayOverlap(a, b scripts.Expression) bool {
	return strings.HasPrefix(prefixOf(a), prefixOf(b)) || strings.HasPrefix(prefixOf(b), prefixOf(a))
}

// prefixOf returns the text with which every value of an expression begins.
func prefixOf(e scripts.Expression) string {
	if e[0].Kind != scripts.Constant {
		return ""
	}
	return e[0].Text
}

// Prefixes returns texts with one of which every key with ids begins; none if there are no rules.
func (r *Rules) Prefixes() (prefixes []string) {
	for _, pattern := range r.patterns {
		prefixes = append(prefixes, prefixOf(pattern))
	}
	for _, rule := range r.rules {
		if len(r.patterns) == 0 {
			prefixes = append(prefixes, prefixOf(rule.Key))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(prefixes)))
}

// rulesOf returns the rules whose marker may be in a key.
func (r *Rules) rulesOf(key string) (found []rule) {
	fits := func(e scripts.Expression) bool { return len(calls(e, key, inputs{})) > 0 }
	if strings.HasPrefix(key, redisbook.MarkerPrefix) || len(r.patterns) > 0 && !slices.ContainsFunc(r.patterns, fits) {
		return nil
	}
	for _, rule := range r.rules {
		if fits(rule.Key) && !r.hasBalance(key, rule.Type) {
			found = append(found, rule)
		}
	}
	return found
}

// hasBalance reports whether a key has a balance, and so cannot be a marker of this type. Only a
// hash can have both.
func (r *Rules) hasBalance(key, kind string) bool {
	place, _ := r.balances.Find(key)
	return place != keys.Nowhere && (place == keys.String || kind != Hash)
}

// Names reports whether a key is known by its name to have ids.
func (r *Rules) Names(key string) bool {
	return slices.ContainsFunc(r.rulesOf(key), func(rule rule) bool { return !rule.byValue })
}

// ids returns the ids that a marker stands for. field is empty for a string.
func (r rule) ids(key, field string) (ids []string) {
	for _, inKey := range calls(r.Key, key, inputs{}) {
		for _, all := range calls(r.Field, field, inKey) {
			ids = append(ids, all.fill(r.id))
		}
	}
	return slices.Compact(ids)
}

// Marker is a key, a field of a hash, or a member of a set.
type Marker struct {
	Type, Key, Field, Value string
	// Lifetime is 0 if the key does not expire.
	Lifetime time.Duration
}

func (m Marker) isAt(other Marker) bool {
	return m.Type == other.Type && m.Key == other.Key && m.Field == other.Field
}

// Markers returns what to write, so that the scripts take a call with this id for a repeat. If an
// id can be divided into a key and a field in several ways, there is a marker for each.
func (r *Rules) Markers(id string) (markers []Marker) {
	for _, rule := range r.rules {
		for _, call := range calls(rule.id, id, inputs{}) {
			// A script may read a value that varies as an amount, and 0 moves nothing.
			m := Marker{rule.Type, call.fill(rule.Key), call.fill(rule.Field), cmp.Or(rule.Value, "0"), rule.Lifetime}
			if !rule.isHold && !(rule.byValue && isUUID(id) && !r.hasUUIDs) && r.mayWrite(m) && !slices.ContainsFunc(markers, m.isAt) {
				markers = append(markers, m)
			}
		}
	}
	return markers
}

func isUUID(id string) bool {
	_, is := client.IssuedAt(id)
	return is
}

func (r *Rules) mayWrite(m Marker) bool {
	return !r.balances.IsBalance(m.Key, m.Field) && !r.hasBalance(m.Key, m.Type) && len(r.rulesOf(m.Key)) > 0
}
