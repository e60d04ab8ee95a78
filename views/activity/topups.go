package activity

import (
	"slices"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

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
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED && e.GetTopUp().GetUntil() == 0 && e.GetReference() == "" &&
		!e.GetTopUp().GetFinal() && e.GetTopUp().GetReason() == ""
}

// pauseBy says so if an entry has paused its account's top-ups.
func pauseBy(e *ballastv1.Entry) string {
	if e.GetPausesTopUps() {
		return "top-ups paused"
	}
	return ""
}

// pauseCauses completes "because" for each cause of a pause.
var pauseCauses = map[string]string{
	"refund": "a top-up was refunded", "chargeback": "a payment was charged back", "": "a payment was taken back",
}

// Pause completes "The top-ups are", for a policy that is paused.
func (s Style) Pause(r *ballastv1.GetTopUpPolicyResponse) string {
	text := "paused"
	if at := r.GetPausedAt(); at != 0 {
		text += " since " + s.Time(at)
	}
	return text + ", because " + pauseCauses[r.GetPausedBy()]
}

// CardTestCause is why an account waits if WaitsAfterCardTests.
const CardTestCause = "five top-ups were declined within 24 hours, counting all cards"

// WaitsAfterCardTests reports whether a policy waits although its present terms have had no
// decline. Only the guard against testing one card after another makes it do so.
func WaitsAfterCardTests(r *ballastv1.GetTopUpPolicyResponse) bool {
	return r.GetRestsUntil() != 0 && r.GetDeclines() == 0
}

// FurtherObstacles returns the lasting obstacles of a policy's top-ups that neither held_back nor a
// field of their own names.
func FurtherObstacles(r *ballastv1.GetTopUpPolicyResponse) []ballastv1.TopUpObstacle {
	all := []ballastv1.TopUpObstacle{
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SOURCE, ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_DEBT,
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_FROZEN,
	}
	return slices.DeleteFunc(all, func(o ballastv1.TopUpObstacle) bool {
		return o == r.GetHeldBack() || !slices.Contains(r.GetObstacles(), opinfo.ObstacleName(o))
	})
}
