// Package redisids carries applied ids between Redis and Ballast.
//
// A script recognises a repeated call by a marker: a key, a field of a hash, or a member of a set.
// Rules translate between markers and the ids that the Redis door gives to the same calls. A
// Carrier reads the markers of a server, and uses up their ids in Ballast.
//
// A marker that a program writes without a script is a claim. It does not prove that money has
// moved, so the Carrier also tells which claims are in doubt (claims.go).
package redisids

import (
	"cmp"
	"context"
	"crypto/sha256"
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

	rules    []*rule
	patterns []pattern // none: any key that a rule fits
	balances *redisbook.Book
	// hasUUIDs means that a key which was found by its value is a bare UUID. Otherwise such ids are
	// taken for those that Ballast's libraries make, which no script gets.
	hasUUIDs bool
}

// pattern names keys that have ids. The zero value stands for all keys.
type pattern struct {
	text string
	keys scripts.Expression
}

// rule is one way in which the keys of one pattern may have ids: the marker of a script and the id
// that is declared for it, or a marker that a program writes without a script.
type rule struct {
	scriptcheck.Marker
	id      scripts.Expression
	pattern pattern
	script  string // the beginning of its hash; empty if there is no script
	// isHold means that the marker is a reservation, which other scripts read and delete.
	isHold bool
	// actions has what the script can do.
	actions []scripts.Action

	// fitted means that a marker in Redis has fitted the rule. found counts the markers that belong
	// to the rule rather than to another one.
	fitted bool
	found  int
	// expiresAnyway means that the script sets no expiry, but that a marker in Redis had one.
	expiresAnyway bool
}

// getsKey reports whether the rule's script gets its whole key from the program.
func (r *rule) getsKey() bool { return r.script != "" && len(r.Key.Inputs()) == len(r.Key) }

// buildsHold reports whether the names of the rule's markers show that they are holds.
func (r *rule) buildsHold() bool { return r.isHold && !r.getsKey() }

// byValue reports whether any key could be the marker, so that only its value tells.
func (r *rule) byValue() bool { return r.getsKey() && r.pattern.text == "" }

func (r *rule) fits(key string) bool {
	return len(calls(r.Key, key, inputs{})) > 0 && (r.pattern.text == "" || len(calls(r.pattern.keys, key, inputs{})) > 0)
}

var (
	anyText   = scripts.Term{Kind: scripts.Key, Index: 1}
	anyMember = scripts.Term{Kind: scripts.Arg, Index: 1}
)

// plainRules returns the rules for programs without scripts. The id is the key of a string, and
// KEY:MEMBER for a set or a hash, as in the drafts of scripts.
func plainRules(p pattern) []*rule {
	rules := []*rule{{Key: p.keys, Type: String, Value: "1", id: p.keys, pattern: p}}
	for _, kind := range []string{Set, Hash} {
		marker := scriptcheck.Marker{Key: p.keys, Field: scripts.Expression{anyMember}, Type: kind, Value: "1"}
		rules = append(rules, &rule{Marker: marker, id: slices.Concat(p.keys, scripts.Expression{{Text: ":"}, anyMember}), pattern: p})
	}
	return rules
}

// NewRules finds the markers of declared scripts, whose texts are in sources. patterns, such as
// "paid:*", name the keys that have ids, also those that no script writes. Keys that have balances
// are never ids.
func NewRules(ctx context.Context, declared scripts.Scripts, sources map[string]string, patterns []string, balances *redisbook.Book) (
	*Rules, error,
) {
	r := &Rules{balances: balances}
	for _, text := range patterns {
		before, after, hasStar := strings.Cut(text, "*")
		if text == "" || strings.ContainsAny(before+after, `*?[]\`) {
			return nil, fmt.Errorf("%q: expected a key, or a pattern with one *, such as 'paid:*'", text)
		}
		p := pattern{text, scripts.Expression{{Text: before}}}
		if hasStar {
			p.keys = append(p.keys, anyText)
		}
		if after != "" {
			p.keys = append(p.keys, scripts.Term{Text: after})
		}
		r.patterns = append(r.patterns, p)
	}
	for _, hash := range slices.Sorted(maps.Keys(declared)) {
		// Only one call ends a hold, and Ballast has no hold that Redis has made.
		if script := declared[hash]; script.ID != nil && !script.Do.EndsHold() {
			if err := r.add(ctx, hash, sources[hash], script); err != nil {
				r.Unknown = append(r.Unknown, fmt.Sprintf("the ids of script %.8s cannot be found: %v", hash, err))
			}
		}
	}
	// If two scripts can have the same marker, it belongs to the one that spells out more of its
	// name. After that, the longer lifetime counts.
	slices.SortStableFunc(r.rules, func(a, b *rule) int {
		return cmp.Or(cmp.Compare(len(constantsOf(b.Key, b.Field)), len(constantsOf(a.Key, a.Field))),
			compareLifetimes(b.Lifetime, a.Lifetime))
	})
	for _, p := range r.patterns {
		r.rules = append(r.rules, plainRules(p)...)
	}
	return r, ctx.Err()
}

func (r *Rules) add(ctx context.Context, hash, source string, script scripts.Script) error {
	marker, err := scriptcheck.FindMarker(ctx, source, script)
	if err != nil {
		return err
	}
	added := rule{Marker: marker, id: script.ID, script: fmt.Sprintf("%.8s", hash), isHold: script.Do == scripts.Hold}
	added.actions = []scripts.Action{script.Do}
	if script.Signed {
		added.actions = append(added.actions, scripts.Debit, scripts.Credit)
	}
	patterns := slices.DeleteFunc(slices.Clone(r.patterns), func(p pattern) bool { return !mayOverlap(p.keys, marker.Key) })
	switch {
	case len(patterns) > 0:
	case len(r.patterns) > 0:
		return fmt.Errorf("--ids leaves out their keys, %s. Add a pattern for those keys to --ids", marker.Key)
	case added.getsKey() && (marker.Type != String || marker.Value == ""):
		return fmt.Errorf("the calling program chooses the keys that hold the ids (%s). Name them with --ids, such as --ids 'paid:*'", marker.Key)
	case added.getsKey():
		r.Warnings = append(r.Warnings, fmt.Sprintf("the program chooses the keys for the ids of script %.8s, so every other key that "+
			"holds %q counts as an id. Name them with --ids, such as --ids 'paid:*'", hash, marker.Value))
		fallthrough
	default:
		patterns = []pattern{{}}
	}
	if i := slices.IndexFunc(r.rules, added.sharesIDs); i >= 0 {
		r.Unknown = append(r.Unknown, fmt.Sprintf("script %.8s keeps its ids in %s, and another one in %s, but their declarations make "+
			"the same ids. A call of one script would be mistaken for a retry of the other. Use the ids from the drafts of ballast "+
			"redis scripts",
			hash, marker.Place, r.rules[i].Place))
	}
	if i := slices.IndexFunc(r.rules, added.needsOtherValue); i >= 0 {
		r.Unknown = append(r.Unknown, fmt.Sprintf("script %.8s recognises an id only by the value %q, and script %s only by %q. Their calls "+
			"look alike in Ballast, so the mover cannot tell which value to write. Let the scripts check only whether the id exists",
			hash, marker.Value, r.rules[i].script, r.rules[i].Value))
	}
	for _, p := range patterns {
		inPattern := added
		inPattern.pattern = p
		r.rules = append(r.rules, &inPattern)
	}
	return nil
}

// sharesIDs reports whether two scripts keep ids apart that are the same for Ballast.
func (r *rule) sharesIDs(other *rule) bool {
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
	for _, p := range r.patterns {
		prefixes = append(prefixes, prefixOf(p.keys))
	}
	for _, rule := range r.rules {
		if len(r.patterns) == 0 {
			prefixes = append(prefixes, prefixOf(rule.Key))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(prefixes)))
}

// Fingerprint is a short text that changes with the scripts and the patterns.
func (r *Rules) Fingerprint() string {
	var parts []string
	for _, rule := range r.rules {
		parts = append(parts, fmt.Sprint(rule.script, rule.id, rule.pattern.text))
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q", slices.Sorted(slices.Values(parts)))))
}

// where returns the rules that meet a condition.
func (r *Rules) where(wanted func(*rule) bool) (found []*rule) {
	for _, rule := range r.rules {
		if wanted(rule) {
			found = append(found, rule)
		}
	}
	return found
}

// rulesOf returns the rules whose marker may be in a key.
func (r *Rules) rulesOf(key string) []*rule {
	return r.where(func(rule *rule) bool { return r.mayHave(rule, key) })
}

func (r *Rules) mayHave(rule *rule, key string) bool {
	if rule.byValue() && r.balances.Exclude.Has(key) {
		// Markers that look like balances have to be excluded, and are ids all the same.
		place, _ := r.balances.Rules.Find(key)
		return place != keys.Nowhere && rule.fits(key)
	}
	return !strings.HasPrefix(key, redisbook.MarkerPrefix) && rule.fits(key) && !r.hasBalance(key, rule.Type)
}

// ownersOf returns those of a marker's rules to which it belongs: the scripts that build this key,
// or else the scripts that get their key and store this value, or else a program without a script.
func ownersOf(rules []*rule, value string) []*rule {
	for _, owns := range []func(*rule) bool{
		func(r *rule) bool { return r.script != "" && !r.getsKey() },
		func(r *rule) bool { return r.getsKey() && (r.Type != String || r.Value == "" || r.Value == value) },
		func(r *rule) bool { return r.script == "" },
	} {
		if owners := slices.DeleteFunc(slices.Clone(rules), func(r *rule) bool { return !owns(r) }); len(owners) > 0 {
			return owners
		}
	}
	return nil
}

// isInUse reports whether programs may store ids by a rule, judging by the markers in Redis. A
// script is ruled out for a pattern only if both have markers, and none together.
func (r *Rules) isInUse(of *rule) bool {
	patternHas := func(wanted func(*rule) bool) bool {
		return slices.ContainsFunc(r.rules, func(other *rule) bool { return other.pattern.text == of.pattern.text && wanted(other) })
	}
	switch {
	case of.fitted:
		return true
	case of.script == "":
		return of.Type == String && !patternHas(func(other *rule) bool { return other.fitted || other.script != "" })
	}
	return !patternHas(func(other *rule) bool { return other.fitted }) ||
		!slices.ContainsFunc(r.rules, func(other *rule) bool { return other.script == of.script && other.fitted })
}

// hasBalance reports whether a key has a balance, and so cannot be a marker of this type. Only a
// hash can have both.
func (r *Rules) hasBalance(key, kind string) bool {
	place, _ := r.balances.Find(key)
	return place != keys.Nowhere && (place == keys.String || kind != Hash)
}

// Names reports whether a key is known by its name to have ids.
func (r *Rules) Names(key string) bool {
	return slices.ContainsFunc(r.rulesOf(key), func(rule *rule) bool { return !rule.byValue() })
}

// ids returns the ids that a marker stands for. field is empty for a string.
func (r *rule) ids(key, field string) (ids []string) {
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
		for _, m := range r.markersBy(rule, id) {
			if !rule.isHold && !(rule.byValue() && isUUID(id) && !r.hasUUIDs) && !slices.ContainsFunc(markers, m.isAt) {
				markers = append(markers, m)
			}
		}
	}
	return markers
}

// Memory says how Redis would remember an id.
type Memory struct {
	// Lifetime is the shortest that a script gives to a marker of the id; 0: none is known.
	Lifetime time.Duration
	// Varies means that a marker has a lifetime that depends on the call, or on the program.
	Varies bool
	// Claimed means that a program may write a marker without a script, with any lifetime.
	Claimed bool
}

// Memory describes the markers that Markers returns.
func (r *Rules) Memory(op Operation) (m Memory) {
	for _, rule := range r.where(func(rule *rule) bool { return !rule.isHold && len(r.markersBy(rule, op.ID)) > 0 }) {
		m.Claimed = m.Claimed || rule.script == "" || rule.getsKey() && !op.Scripted
		switch {
		case rule.script == "":
		case rule.Lifetime > 0:
			m.Lifetime = min(cmp.Or(m.Lifetime, rule.Lifetime), rule.Lifetime)
		case !rule.Permanent, rule.expiresAnyway:
			m.Varies = true
		}
	}
	return m
}

func (r *Rules) markersBy(rule *rule, id string) (markers []Marker) {
	for _, call := range calls(rule.id, id, inputs{}) {
		// A script may read a value that varies as an amount, and 0 moves nothing.
		m := Marker{rule.Type, call.fill(rule.Key), call.fill(rule.Field), cmp.Or(rule.Value, "0"), rule.Lifetime}
		if r.isInUse(rule) && r.mayHave(rule, m.Key) && !r.balances.IsBalance(m.Key, m.Field) {
			markers = append(markers, m)
		}
	}
	return markers
}

func isUUID(id string) bool {
	_, is := client.IssuedAt(id)
	return is
}
