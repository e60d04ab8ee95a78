package console

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// nameKey is the key of the label that names a customer.
const nameKey = "name"

// label is a label as a page shows it. List is the address of all accounts that have it.
type label struct{ Key, Value, List string }

// labelsOf returns an account's labels in order of their keys, without the one that is its name.
// Their lists narrow a selection, unless that is nil.
func labelsOf(account *ballastv1.Account, within url.Values) (labels []label) {
	s := selection{Fields: within}
	if within == nil {
		s.Fields = url.Values{"ledger": {account.GetLedger()}}
	}
	for _, key := range slices.Sorted(maps.Keys(account.GetLabels())) {
		if value := account.GetLabels()[key]; key != nameKey || nameOf(account) == "" {
			labels = append(labels, label{key, inert(value), s.replacing("label", append(slices.Clip(within["label"]), key+"="+value))})
		}
	}
	return labels
}

// dropStrayBlanks removes the blanks around the keys and values of a selection's labels, unless an
// account has the label with those blanks.
func (v *pageRequest) dropStrayBlanks(fields url.Values) error {
	for _, labels := range [][]string{fields["label"], fields["without_label"]} {
		for i, typed := range labels {
			if trimLabel(typed) == typed {
				continue
			}
			if exists, err := v.labelExists(typed); err != nil {
				return err
			} else if !exists {
				labels[i] = trimLabel(typed)
			}
		}
	}
	return nil
}

// trimLabel trims both parts of KEY=VALUE, or a key alone.
func trimLabel(label string) string {
	key, value, hasValue := strings.Cut(label, "=")
	if !hasValue {
		return strings.TrimSpace(key)
	}
	return strings.TrimSpace(key) + "=" + strings.TrimSpace(value)
}

// labelExists reports whether an account has a label, given as KEY=VALUE.
func (v *pageRequest) labelExists(label string) (bool, error) {
	if labels, wrong := limits.ParseLabels([]string{label}); wrong == nil {
		match := client.Filter{Match: &ballastv1.AccountFilter{Labels: labels}}
		for _, err := range v.inAllLedgers(v.ctx, match, v.read(client.WithPageSize(1))) {
			return err == nil, err
		}
	}
	return false, nil
}

// nameOf returns an account's name. It is empty if there is none, or if it has no letter or digit,
// because it might then be invisible.
func nameOf(account *ballastv1.Account) string {
	name := account.GetLabels()[nameKey]
	if !strings.ContainsFunc(name, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
		return ""
	}
	return inert(name)
}

// inert replaces the characters with which a text could reverse itself or what follows it, such as
// an id or an amount. Even a bdi element does not contain all of them.
func inert(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= '\u2028' && r <= '\u202E' || r >= '\u2066' && r <= '\u2069' {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// labelColumns reads the keys of the labels that a download has as columns.
func (v *pageRequest) labelColumns() ([]string, error) {
	keys := strings.Fields(strings.ReplaceAll(strings.Join(v.r.URL.Query()["label_column"], " "), ",", " "))
	if err := limits.CheckLabelColumns(keys); err != nil {
		return nil, &noticeError{http.StatusBadRequest, notice{Title: "These labels cannot be columns", Text: capitalized(err.Error()) + "."}}
	}
	return keys, nil
}
