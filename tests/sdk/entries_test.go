package sdk

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// compareEntries checks that all libraries have written the same entries for a story.
func compareEntries(t *testing.T, plays []*play) {
	firsts := map[string]*play{}
	for _, p := range plays {
		first := firsts[p.name]
		if first == nil || first.failed {
			firsts[p.name] = p
		} else if got, want := p.history(t), first.history(t); !p.failed && got != want {
			t.Errorf("%s wrote\n%s\nbut %s wrote\n%s", p.title, got, first.title, want)
		}
	}
}

// varyingID matches a UUID, a hashed id, and the longest name. It also matches the id under which
// Java ends a free block, where the other libraries use a UUID.
var varyingID = regexp.MustCompile(`[0-9a-f]{64}|[0-9a-f]{8}-[0-9a-f-]{27}|n{200,}|ACCOUNT-free/no-charge`)

// history returns the account's entries as text, without what depends on the other plays.
func (p *play) history(t *testing.T) string {
	var lines []string
	anyOrder := p.during != nil // pending charges are sent together
	for entry, err := range p.shop.operator.History(t.Context(), p.account, client.Stretch{}) {
		must(t, err)
		if entry.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED {
			continue // a library extends a hold whose request it had to repeat
		}
		entry.Sequence = 0
		if hold := entry.GetHold(); hold != nil {
			hold.PreviousSequence = 0
		}
		if anyOrder || entry.GetDebitAccount() != p.account {
			entry.DebitPosted = 0
		}
		if anyOrder || entry.GetCreditAccount() != p.account {
			entry.CreditPosted = 0
		}
		lines = append(lines, varyingID.ReplaceAllString(strings.ReplaceAll(entry.String(), p.account, "ACCOUNT"), "ID"))
	}
	if anyOrder {
		slices.Sort(lines)
	}
	return strings.Join(lines, "\n")
}
