package activity

import (
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Support staff must see when a customer switched top-ups off, and must not blame the card for it.
func TestWordsForAStopOfTopUps(t *testing.T) {
	policy := func(off bool) *ballastv1.Entry {
		return &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_POLICY_SET, TopUpPolicy: &ballastv1.SetTopUpPolicy{Off: off}}
	}
	declined := func(until int64, reference string) *ballastv1.Entry {
		return &ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED, Reference: reference, TopUp: &ballastv1.TopUpChange{Until: until},
		}
	}
	for _, c := range []struct {
		name  string
		entry *ballastv1.Entry
		want  string
	}{
		{"switched on", policy(false), "top-up policy set"},
		{"switched off", policy(true), "top-up policy removed"},
		{"the card waits", declined(1, ""), "top-up declined"},
		{"an earlier card was declined", declined(0, "pi_1"), "top-up declined"},
		{"no charge was found during a stop", declined(0, ""), "top-up ended without a charge"},
	} {
		if got := KindInWords(c.entry); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
