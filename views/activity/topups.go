package activity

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
