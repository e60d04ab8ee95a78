package dropped

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// proration is what a change of an allowance has granted and charged, or below 0 taken and
// refunded. It depends on the time of the change, so it may differ when that is applied again.
type proration struct {
	set    *ballastv1.Entry
	credit int64
	money  map[string]int64 // by currency
}

func newProration(set *ballastv1.Entry) *proration {
	return &proration{set: set, money: map[string]int64{}}
}

// add adds the next entry, and returns false if that is about something else.
func (p *proration) add(e *ballastv1.Entry) bool {
	value := e.GetGrant().GetValue()
	switch {
	case e.GetLogTime() != p.set.GetLogTime() || activity.AccountOf(e) != activity.AccountOf(p.set) || isAsked(e):
		return false
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED:
		p.credit += e.GetAmount()
		p.money[value.GetCurrency()] += value.GetPrice()
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED:
		p.credit -= e.GetAmount()
		p.money[value.GetCurrency()] -= value.GetReturned()
	default:
		return false
	}
	return true
}

// String returns the credit, and the money if there is any. p may be nil.
func (p *proration) String() string {
	if p == nil {
		return "nothing"
	}
	var text strings.Builder
	text.WriteString(money(p.credit, p.set))
	for _, currency := range slices.Sorted(maps.Keys(p.money)) {
		if amount := p.money[currency]; amount != 0 {
			text.WriteString(fmt.Sprintf(" (price %s)", activity.Plain.Money(amount, currency, p.set.GetScale())))
		}
	}
	return text.String()
}

// prorated returns what a dropped change of an allowance has done.
func (l *Loss) prorated(set *ballastv1.Entry) *proration {
	p := newProration(set)
	for n := set.GetSequence() + 1; p.add(l.oldEntry(n)); {
		n++
	}
	return p
}
