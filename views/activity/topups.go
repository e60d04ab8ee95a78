package activity

import ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

// TopUp is a top-up in a record, an entry or a preview, or the policy that makes it.
type TopUp interface {
	GetAmount() int64
	GetPrice() int64
	GetCurrency() string
}

// CardCharge returns what the card is charged for a top-up. currency is empty for the ledger's
// asset.
func CardCharge(t TopUp) (units int64, currency string) {
	if t.GetPrice() == 0 {
		return t.GetAmount(), ""
	}
	return t.GetPrice(), t.GetCurrency()
}

// endedUncharged reports whether a top-up ended as declined with no sign that the card refused it:
// the entry starts no wait and names no charge. A stop ends a top-up in this way.
func endedUncharged(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED && e.GetTopUp().GetUntil() == 0 && e.GetReference() == ""
}
