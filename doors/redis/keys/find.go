package keys

import (
	"slices"
	"strings"
)

// Place is where a Redis key stores balances.
type Place int

// Values of Place.
const (
	Nowhere Place = iota
	// String: the key's value is a balance.
	String
	// Field: one field of the hash is a balance.
	Field
	// Fields: every field of the hash that Rules.Field knows is a balance.
	Fields
)

// Find returns where a key stores balances, by the first rule that matches, and the name of the
// field.
func (r Rules) Find(key string) (place Place, field string) {
	for _, rule := range r {
		switch _, fits := rule.key.match(key); {
		case !fits:
		case !rule.hash:
			return String, ""
		case rule.field.names:
			return Fields, ""
		default:
			return Field, rule.field.before
		}
	}
	return Nowhere, ""
}

// Location is where a balance can be stored.
type Location struct {
	// Field is empty for a string.
	Key, Field string
	// Decimals is as in Name.
	Decimals bool
}

// Locations returns where an account's balance would be found, in the order of the rules. It leaves
// out a place that an earlier rule reads in another way.
func (r Rules) Locations(id string) (found []Location) {
	for _, rule := range r {
		key, field := rule.key.fill(id), rule.field.fill(id)
		name, _ := r.Account(key)
		if rule.hash {
			name, _ = r.Field(key, field)
		}
		place, only := r.Find(key)
		isRead := place == Fields && rule.hash || place != Fields && only == field
		if at := (Location{key, field, name.Decimals}); isRead && name.Account == id && !slices.Contains(found, at) {
			found = append(found, at)
		}
	}
	return found
}

func (p pattern) fill(id string) string {
	if !p.names {
		return p.before
	}
	return p.before + id + p.after
}

// Prefixes returns texts with one of which every key of the rules begins. None begins with another.
func (r Rules) Prefixes() (prefixes []string) {
	var all []string
	for _, rule := range r {
		all = append(all, rule.key.before)
	}
	for _, prefix := range slices.Sorted(slices.Values(all)) {
		if len(prefixes) == 0 || !strings.HasPrefix(prefix, prefixes[len(prefixes)-1]) {
			prefixes = append(prefixes, prefix)
		}
	}
	return prefixes
}

// Glob returns a pattern for SCAN that matches every key of the rules.
func (r Rules) Glob() string {
	if len(r) != 1 {
		return "*"
	}
	key := r[0].key
	if !key.names {
		return escape.Replace(key.before)
	}
	return escape.Replace(key.before) + "*" + escape.Replace(key.after)
}

var escape = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "]", `\]`)

// OfGlob converts a pattern with one * to a rule. The * stands for the account's id. field is the
// field of a hash, or empty if the balance is a string.
func OfGlob(glob, field string) (Rules, bool) {
	before, after, found := strings.Cut(glob, "*")
	if !found || strings.ContainsAny(before+after, `*?[]\`) {
		return nil, false
	}
	r := rule{key: pattern{before, after, true}, hash: field != ""}
	if r.hash {
		r.field = pattern{before: field}
	}
	return Rules{r}, true
}
