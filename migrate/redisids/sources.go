package redisids

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/carried"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// Source is a script or a pattern, with what was found for it.
type Source struct {
	// Text says how the ids are stored, and how many were found.
	Text string
	// Missing means that no id was found, although some are to be expected.
	Missing bool
}

var storage = map[string]string{String: "string keys", Set: "set members", Hash: "hash fields"}

// Sources describes the ids of each script, and then those of each pattern.
func (r *Rules) Sources() (sources []Source) {
	found := map[string]int{}
	for _, rule := range r.rules {
		found[rule.script] += rule.found
	}
	for _, rule := range r.rules {
		if n, first := found[rule.script]; first && rule.script != "" {
			delete(found, rule.script)
			text := fmt.Sprintf("script %s keeps %s as %s (%s)", rule.script, countIDs(n), storage[rule.Type], rule.Place)
			sources = append(sources, Source{text, n == 0 && !rule.isHold})
		}
	}
	for _, p := range r.patterns {
		var parts []string
		for _, rule := range r.where(func(rule *rule) bool { return rule.pattern.text == p.text && rule.found > 0 }) {
			writer := "like those of script " + rule.script
			if rule.script == "" {
				writer = "from a program without a script"
			}
			parts = append(parts, fmt.Sprintf("%s as %s, %s", countIDs(rule.found), storage[rule.Type], writer))
		}
		if len(parts) == 0 {
			sources = append(sources, Source{fmt.Sprintf("the pattern '%s' has no id", p.text), true})
			continue
		}
		sources = append(sources, Source{Text: fmt.Sprintf("the pattern '%s' has %s", p.text, strings.Join(parts, ", and "))})
	}
	return sources
}

func countIDs(n int) string {
	if n == 0 {
		return "no id"
	}
	return render.Count(n, "id", "ids")
}

// HasPlainIDs reports whether Redis has an id that no declared script can have written.
func (r *Rules) HasPlainIDs() bool {
	return slices.ContainsFunc(r.rules, func(rule *rule) bool { return rule.script == "" && rule.found > 0 })
}

// Forms returns the forms in which Ballast has the ids that were found, such as paid:ID or
// seen:MEMBER. If a declaration makes the id differ from its key, the form names that key too.
func (r *Rules) Forms() (forms []string) {
	for _, rule := range r.where(func(rule *rule) bool { return rule.found > 0 && !rule.buildsHold() }) {
		key := sketch(rule.Key, "ID")
		if rule.getsKey() && !rule.byValue() {
			key = sketch(rule.pattern.keys, "ID")
		}
		for _, form := range rule.ids(key, sketch(rule.Field, map[string]string{Set: "MEMBER", Hash: "FIELD"}[rule.Type])) {
			if !strings.HasPrefix(form, key) {
				form += " (for the key " + key + ")"
			}
			forms = append(forms, form)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(forms)))
}

// Carried returns the forms of the ids that are brought. It leaves out the rules that no marker has
// confirmed, and the forms that would fit any id.
func (r *Rules) Carried() (forms carried.Forms) {
	for _, rule := range r.where(func(rule *rule) bool { return rule.fitted && !rule.isHold && !rule.byValue() }) {
		key := sketch(rule.Key, "*")
		if !rule.fits(key) { // the pattern names only some of the script's keys
			key = rule.pattern.text
		}
		if !strings.Contains(constantsOf(rule.Key, rule.Field, rule.id), "*") {
			forms = append(forms, rule.ids(key, sketch(rule.Field, "*"))...)
		}
	}
	forms = slices.DeleteFunc(forms, func(form string) bool { return strings.Trim(form, "*:") == "" })
	return slices.Compact(slices.Sorted(slices.Values(forms)))
}

// sketch writes an expression with a placeholder for each input.
func sketch(e scripts.Expression, placeholder string) string {
	var text strings.Builder
	for _, term := range e {
		if term.Kind == scripts.Constant {
			text.WriteString(term.Text)
		} else {
			text.WriteString(placeholder)
		}
	}
	return text.String()
}

// maxLookalikes is how many keys Lookalikes names for a script.
const maxLookalikes = 5

// Lookalikes describes keys that the patterns leave out, and that a script which gets its whole key
// may have written. Such a key is a string with the script's constant value. If the script has no
// such value, its type is enough where the ids that were found may all be those of another script.
// between runs before each page of keys.
func (r *Rules) Lookalikes(ctx context.Context, conn redis.Conn, between func(context.Context) error) (found []string, err error) {
	suspects := map[string]*rule{}
	for _, of := range r.where(func(rule *rule) bool { return rule.getsKey() && !rule.byValue() }) {
		sharesType := func(other *rule) bool { return other.getsKey() && other.Type == of.Type && other.script != of.script }
		if of.Type == String && of.Value != "" || slices.ContainsFunc(r.rules, sharesType) {
			suspects[of.script] = of
		}
	}
	if len(suspects) == 0 {
		return nil, nil
	}
	examples := map[string][]string{}
	err = scan(ctx, conn, "SCAN", nil, "*", func(page []string) error {
		if err := between(ctx); err != nil {
			return err
		}
		return r.eachOtherKey(ctx, conn, page, func(key, kind, value string) {
			prefix, _, _ := strings.Cut(key, ":")
			for script, rule := range suspects {
				resembles := kind == rule.Type && (kind != String || rule.Value == "" || rule.Value == value)
				named := slices.ContainsFunc(examples[script], func(other string) bool { return strings.HasPrefix(other, prefix+":") })
				if resembles && !named && len(examples[script]) < maxLookalikes {
					examples[script] = append(examples[script], key)
				}
			}
		})
	})
	for _, script := range slices.Sorted(maps.Keys(examples)) {
		found = append(found, fmt.Sprintf("--ids leaves out keys that look like the ids of script %s, such as %.80q", script, examples[script]))
	}
	return found, err
}

// eachOtherKey passes on the type and the value of each key that has neither a balance nor ids,
// unless the key is excluded.
func (r *Rules) eachOtherKey(ctx context.Context, conn redis.Conn, page []string, take func(key, kind, value string)) error {
	page = slices.DeleteFunc(page, func(key string) bool {
		place, _ := r.balances.Find(key)
		return place != keys.Nowhere || strings.HasPrefix(key, redisbook.MarkerPrefix) || r.Names(key) || r.balances.Exclude.Has(key)
	})
	if len(page) == 0 {
		return nil
	}
	for _, key := range page {
		if err := errors.Join(conn.Send("TYPE", key), conn.Send("GETRANGE", key, 0, maxValue)); err != nil {
			return err
		}
	}
	replies, err := redis.Values(redis.DoContext(conn, ctx, ""))
	if err != nil {
		return err
	}
	for i, key := range page {
		kind, _ := replies[2*i].(string) // an ACL may hide the key
		value, _ := replies[2*i+1].([]byte)
		take(key, kind, string(value))
	}
	return nil
}
