package dropped

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Pattern selects entries.
type Pattern struct {
	text    string
	matches func(*ballastv1.Entry) bool
}

var patternFields = map[string]func(*ballastv1.Entry) []string{
	"id":        func(e *ballastv1.Entry) []string { return []string{e.GetOperationId()} },
	"caller":    func(e *ballastv1.Entry) []string { return []string{e.GetCaller()} },
	"reference": func(e *ballastv1.Entry) []string { return []string{e.GetReference()} },
	"code":      func(e *ballastv1.Entry) []string { return []string{fmt.Sprint(e.GetCode())} },
	"account": func(e *ballastv1.Entry) []string {
		return append([]string{e.GetDebitAccount(), e.GetCreditAccount()}, e.GetSpenders()...)
	},
}

// ParsePattern parses FIELD=TEXT, in which * stands for any text, or sequence=FIRST-LAST.
func ParsePattern(text string) (Pattern, error) {
	field, value, _ := strings.Cut(text, "=")
	if field == "sequence" {
		return parseRange(text, value)
	}
	values, known := patternFields[field]
	if !known || value == "" {
		return Pattern{}, fmt.Errorf("%q: expected FIELD=VALUE, such as id=job-*; the fields are id, caller, reference, code, "+
			"account and sequence", text)
	}
	expression, err := regexp.Compile("^" + strings.ReplaceAll(regexp.QuoteMeta(value), `\*`, ".*") + "$")
	if err != nil {
		return Pattern{}, fmt.Errorf("%q: %w", text, err)
	}
	return Pattern{text, func(e *ballastv1.Entry) bool { return slices.ContainsFunc(values(e), expression.MatchString) }}, nil
}

func parseRange(text, value string) (Pattern, error) {
	from, to, isRange := strings.Cut(value, "-")
	if !isRange {
		to = from
	}
	first, firstErr := strconv.ParseUint(from, 10, 64)
	last, lastErr := strconv.ParseUint(to, 10, 64)
	if firstErr != nil || lastErr != nil || first > last {
		return Pattern{}, fmt.Errorf("%q: expected a sequence number of the old history, or a range of sequence numbers, "+
			"such as sequence=81234-82233", text)
	}
	return Pattern{text, func(e *ballastv1.Entry) bool { return first <= e.GetSequence() && e.GetSequence() <= last }}, nil
}

// leave marks what the patterns select, with the rest of its atomic group, its reversals and its
// chargebacks. A card payment is never left out. A pattern that selects nothing is an error,
// because a typing mistake would otherwise apply the wrong job again.
func leave(items []*Item, patterns []Pattern) error {
	used := make([]bool, len(patterns))
	left := map[uint64]bool{}
	for _, unit := range units(items) {
		selected := false
		for _, item := range unit {
			if item.Status == Automatic || isPayment(item.Entry) {
				continue
			}
			selected = selected || left[targetOf(item.Entry)]
			for i, p := range patterns {
				if p.matches(item.Entry) {
					used[i] = true
					selected = true
				}
			}
		}
		for _, item := range unit {
			if selected {
				item.set(LeftOut, "")
				left[item.Entry.GetSequence()] = true
				left[item.Entry.GetSequence()+1] = item.Entry.GetExcess() > 0
			}
		}
	}
	if i := slices.Index(used, false); i >= 0 {
		return fmt.Errorf("%s selects none of the dropped operations, so nothing was done: see them with ballast dropped list", patterns[i].text)
	}
	return nil
}

// units splits items into atomic groups and single ones. An automatic entry that was written within
// a group comes before the group. Unreadable items are left out.
func units(items []*Item) (all [][]*Item) {
	var group []*Item
	for _, item := range items {
		if item.Status == Unreadable {
			continue
		}
		if item.Status == Automatic || isPayment(item.Entry) {
			all = append(all, []*Item{item})
		} else {
			group = append(group, item)
		}
		if !item.Operation.GetLinked() && (item.Operation != nil || item.Status != Automatic) && len(group) > 0 {
			all = append(all, group)
			group = nil
		}
	}
	return all
}
