package opinfo

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// EntryKind describes a kind of entry.
type EntryKind struct {
	// Words names the entry for people. If a row has none, the kind's name serves.
	Words string
	// Asked names the operation that makes such an entry. If a row has none, the kind's name
	// serves.
	Asked string
	// Staff is the console's word, if support staff need another one.
	Staff string

	// Automatic means that no caller ever asks for such an entry.
	Automatic bool
	// Setting means that the entry replaces a setting of its account.
	Setting bool
	// Reversible means that a reversal can name the entry, unless it made a grant.
	Reversible bool
	// Charge means that the debited account has paid for something, so a reversal is a refund.
	Charge bool
	// Payment means that a chargeback can name the entry.
	Payment bool
}

// entryKinds has a row for each kind of entry.
var entryKinds = map[ballastv1.EntryKind]EntryKind{
	ballastv1.EntryKind_ENTRY_KIND_CREDIT:     {Reversible: true, Payment: true, Staff: "Paid in"},
	ballastv1.EntryKind_ENTRY_KIND_DEBIT:      {Reversible: true, Charge: true, Staff: "Charge"},
	ballastv1.EntryKind_ENTRY_KIND_TRANSFER:   {Reversible: true, Charge: true},
	ballastv1.EntryKind_ENTRY_KIND_UP_TO:      {Reversible: true, Charge: true, Words: "partial debit", Asked: "partial debit"},
	ballastv1.EntryKind_ENTRY_KIND_REVERSAL:   {},
	ballastv1.EntryKind_ENTRY_KIND_PAYOUT:     {Reversible: true, Staff: "Paid out"},
	ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK: {Reversible: true},
	ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID:  {Automatic: true},

	ballastv1.EntryKind_ENTRY_KIND_PAST_PAYMENT: {Reversible: true, Payment: true},

	ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED:  {},
	ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED: {},
	ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CLOSED:  {},
	ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET:      {Setting: true, Words: "limits set"},
	ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET:      {Setting: true, Words: "account unfrozen"},
	ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE_SET: {Setting: true, Words: "low-balance threshold set"},
	ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE:     {Automatic: true},
	ballastv1.EntryKind_ENTRY_KIND_LABELS_SET:      {Words: "labels changed", Asked: "change of labels"},

	ballastv1.EntryKind_ENTRY_KIND_BALANCE_RECOVERED: {Automatic: true},

	ballastv1.EntryKind_ENTRY_KIND_VELOCITY_SET:    {Setting: true, Words: "caps set"},
	ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET:   {Setting: true, Words: "caps set"},
	ballastv1.EntryKind_ENTRY_KIND_CAP_EXTRA_ADDED: {Words: "extra room", Asked: "extra room"},
	ballastv1.EntryKind_ENTRY_KIND_CAP_ALERT:       {Automatic: true},
	ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED:     {Automatic: true, Words: "first refusal by a cap"},

	ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:  {Asked: "hold", Staff: "Hold"},
	ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED: {Reversible: true, Charge: true, Asked: "capture of a hold", Staff: "Charge"},
	ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED:   {Staff: "Hold released"},
	ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED: {},
	ballastv1.EntryKind_ENTRY_KIND_HOLD_EXPIRED:  {Automatic: true, Staff: "Hold expired"},

	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_POLICY_SET: {Setting: true},
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED:     {Automatic: true},
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_LEASED:     {},
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED:  {Reversible: true, Charge: true, Payment: true, Staff: "Top-up"}, // its source has paid
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED:   {},
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN:    {},
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED:  {Automatic: true},
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_HELD_BACK:  {Automatic: true},

	ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED:   {Payment: true, Words: "grant", Asked: "grant"},
	ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED: {Payment: true},
	ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED:   {Automatic: true},
	ballastv1.EntryKind_ENTRY_KIND_GRANT_EXTENDED:  {Asked: "extension of a grant"},
	ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED:   {Asked: "revocation of a grant"},
	ballastv1.EntryKind_ENTRY_KIND_GRANT_ENDING:    {Automatic: true, Words: "grant ends soon"},
	ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED:   {Automatic: true},
	ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED:   {Automatic: true, Words: "rollover"},

	ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET:     {Setting: true, Asked: "allowance"},
	ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED: {Automatic: true, Payment: true, Words: "allowance"},
	ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_ALERT:   {Automatic: true},
}

var spelling = strings.NewReplacer("top_up", "top-up", "_", " ")

// OfEntry describes a kind of entry.
func OfEntry(kind ballastv1.EntryKind) EntryKind {
	row := entryKinds[kind]
	name := spelling.Replace(KindName(kind))
	row.Words, row.Asked = cmp.Or(row.Words, name), cmp.Or(row.Asked, name)
	return row
}

// KindName returns the name of a kind of entry in outputs, such as "hold_captured".
func KindName(kind ballastv1.EntryKind) string {
	return strings.ToLower(strings.TrimPrefix(kind.String(), "ENTRY_KIND_"))
}

// GroupPlaceName returns "first", "middle" or "last", or "" for an entry that is in no group.
func GroupPlaceName(e *ballastv1.Entry) string {
	if e.GetGroupPlace() == 0 {
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(e.GetGroupPlace().String(), "GROUP_PLACE_"))
}

// ErrNewerKind means that a newer program has made an entry.
var ErrNewerKind = errors.New("this program is older than the cluster")

// CheckKinds returns ErrNewerKind if this program does not know the kind of an entry. A sink must
// stop there: it handles each entry once, so a guess would stay wrong.
func CheckKinds(entries ...*ballastv1.Entry) error {
	for _, e := range entries {
		if _, known := ballastv1.EntryKind_name[int32(e.GetKind())]; !known {
			return fmt.Errorf("%w, and does not know the kind of entry %d. Upgrade the program and start it again: nothing is lost",
				ErrNewerKind, e.GetSequence())
		}
	}
	return nil
}

// ObstacleName returns an obstacle as HTTP names it, or "" if there is none.
func ObstacleName(o ballastv1.TopUpObstacle) string {
	if o == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNSPECIFIED {
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(o.String(), "TOP_UP_OBSTACLE_"))
}
