package activity

import (
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TopUp is a top-up in a record, an entry or a preview, or the policy that makes it.
type TopUp interface {
	GetAmount() int64
	GetPrice() int64
	GetCurrency() string
}

// TopUpInWords returns the amount of a top-up with its price, such as "1000 (price 10.00 USD)".
func TopUpInWords(t TopUp, scale uint32) string {
	text := amount.Format(t.GetAmount(), scale)
	if t.GetPrice() == 0 {
		return text
	}
	return text + " (price " + MoneyInWords(t.GetPrice(), t.GetCurrency(), scale) + ")"
}

// CardCharge returns what the card is charged for a top-up. currency is empty for the ledger's
// asset.
func CardCharge(t TopUp) (units int64, currency string) {
	if t.GetPrice() == 0 {
		return t.GetAmount(), ""
	}
	return t.GetPrice(), t.GetCurrency()
}

// waitsFor completes "waits for" with each obstacle that an entry can name.
var waitsFor = map[ballastv1.TopUpObstacle]string{
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_COUNT_CAP: "the limit on the number of top-ups",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SUM_CAP:   "the limit on the sum of top-ups",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_CEILING:   "room below the ceiling",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_GRANTS:    "room for another grant",
}

// HeldBackInWords says what a top-up waits for, and until when.
func HeldBackInWords(h *ballastv1.TopUpHeldBack) string {
	text := "waits for " + waitsFor[h.GetObstacle()]
	if h.GetUntil() != 0 {
		text += " until " + timetext.Words(h.GetUntil())
	}
	return text
}
