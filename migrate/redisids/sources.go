package redisids

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/doors/redis/carried"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/render"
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
			if len(r.alike(rule)) > 1 {
				text = fmt.Sprintf("script %s gets its ids as %s (%s), and Redis does not say which of them it has written",
					rule.script, storage[rule.Type], rule.Place)
			}
			sources = append(sources, Source{text, n == 0 && !rule.isHold})
		}
	}
	for _, p := range r.patterns {
		var parts []string
		for _, rule := range r.where(func(rule *rule) bool { return rule.pattern.text == p.text && rule.found > 0 }) {
			writer := "like those of script " + rule.script
			switch alike := r.alike(rule); {
			case rule.script == "":
				writer = "from a program without a script"
			case len(alike) > 1 && alike[0] != rule.script:
				continue
			case len(alike) > 1:
				writer = "like those of scripts " + strings.Join(alike, " and ")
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

// alike returns the scripts that have found the same markers as a rule. They get their keys from
// the program, so any of them may have written a marker.
func (r *Rules) alike(of *rule) (hashes []string) {
	for _, other := range r.where(func(other *rule) bool { return other.getsKey() && of.getsKey() && of.found > 0 }) {
		sameValue := of.Type != String || other.Value == of.Value || other.Value == "" || of.Value == ""
		if other.pattern.text == of.pattern.text && other.Type == of.Type && other.found == of.found && sameValue {
			hashes = append(hashes, other.script)
		}
	}
	return slices.Compact(hashes)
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
