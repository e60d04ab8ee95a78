package dropped

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// Lapse is a grant that has expired with credit left, after the old history's end. It may have paid
// for charges that no record has. If their callers send them again, they take other money. Nothing
// tells those from new charges, so an operator must compare with the callers' records.
type Lapse struct {
	// Entry is the cluster's entry of the expiry. Its amount is the most that is paid twice.
	Entry *ballastv1.Entry
	// Ended is the grant's end, in Unix nanoseconds.
	Ended int64
	// Charges counts the account's later charges that the old history does not have.
	Charges int
}

// Lapses returns those grants, in order of their accounts.
func (l *Loss) Lapses() (all []Lapse) {
	for _, lapses := range l.live.lapses {
		all = append(all, lapses...)
	}
	all = slices.DeleteFunc(all, func(lapse Lapse) bool { return lapse.Ended <= l.Old.Time })
	slices.SortStableFunc(all, func(a, b Lapse) int { return cmp.Compare(payerOf(a.Entry), payerOf(b.Entry)) })
	return all
}

func payerOf(e *ballastv1.Entry) string { return cmp.Or(e.GetPayer(), activity.AccountOf(e)) }

// seeLapse notes an expiry, or counts a charge. known means that Apply takes care of the charge.
func (l *live) seeLapse(e *ballastv1.Entry, known bool) {
	account, grant := payerOf(e), e.GetGrant()
	switch {
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED:
		if e.GetAmount() > 0 && !strings.HasPrefix(grant.GetId(), opid.StandIn) {
			l.lapses[account] = append(l.lapses[account], Lapse{Entry: e, Ended: cmp.Or(grant.GetExpiresAt(), e.GetLogTime())})
		}
	case opinfo.OfEntry(e.GetKind()).Charge && !known:
		for i := range l.lapses[account] {
			l.lapses[account][i].Charges++
		}
	}
}
