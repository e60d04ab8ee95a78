package console

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/quantity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

const (
	declinedTopUp = ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED
	// declineTime limits the search for the last decline, which may lie behind many charges.
	declineTime = time.Second
)

// topUps is the part of the customer's page that says why the card is charged, or why not.
type topUps struct {
	*ballastv1.GetTopUpPolicyResponse
	calendar calendar
	// Payer is the account whose card is charged.
	Payer *ballastv1.Account
	// Open is the open top-up, or nil.
	Open *ballastv1.TopUpRecord
	// Decline is the last of the declines in a row. It is nil if there is none, or if it was not
	// found in time.
	Decline *ballastv1.Entry
}

func (v *pageRequest) readTopUps(page *customer) error {
	payer := page.Payer().GetId()
	policy, err := v.client.GetTopUpPolicy(v.ctx, payer, v.read()...)
	switch {
	case errors.Is(err, client.ErrNoTopUpPolicy):
		return nil
	case err != nil:
		return err
	}
	page.TopUps = &topUps{GetTopUpPolicyResponse: policy, calendar: v.calendar, Payer: page.Payer()}
	if policy.GetDeclines() > 0 {
		page.TopUps.Decline = v.lastDecline(payer)
	}
	if id := policy.GetOpenTopUp(); id != "" {
		page.TopUps.Open, err = v.client.GetTopUp(v.ctx, id, v.read()...)
	}
	return err
}

// lastDecline returns nil if the entry cannot be read. The page then shows only how many there are.
func (v *pageRequest) lastDecline(account string) *ballastv1.Entry {
	ctx, cancel := context.WithTimeout(v.ctx, declineTime)
	defer cancel()
	declines := client.Stretch{Kinds: &client.Kinds{declinedTopUp}}
	for e, err := range v.client.History(ctx, account, declines, v.read(client.WithPageSize(1))...) {
		v.omit("The last declined top-up", err)
		return e
	}
	return nil
}

// Terms describes the policy.
func (t *topUps) Terms() string {
	p := t.GetPolicy()
	if p.GetThreshold() == 0 {
		return "Automatic top-ups have not been set up."
	}
	if p.GetOff() {
		return "Automatic top-ups are switched off."
	}
	text := "Charges the card " + t.amount(p.GetAmount())
	if p.GetPrice() != 0 {
		text = "Charges the card " + t.Charge(p) + " for " + t.amount(p.GetAmount()) + " of credit"
	} else if p.GetTarget() != 0 {
		text = "Tops up to " + t.amount(p.GetTarget())
	}
	text += " when less than " + t.amount(p.GetThreshold()) + " is available"
	if p.GetIgnoreHolds() {
		text += " or on hold"
	}
	text += "."
	if c := p.GetCountCap(); c != nil {
		text += fmt.Sprintf(" The card was tried %s in the last %s, and the limit is %d.", timesInWords(t.GetCounted()),
			periodInWords(c.GetWindow()), c.GetLimit())
	}
	if c := p.GetSumCap(); c != nil {
		text += fmt.Sprintf(" Top-ups came to %s in the last %s, and the limit is %s.", t.amount(t.GetSummed()), periodInWords(c.GetWindow()),
			t.amount(c.GetLimit()))
	}
	return text
}

func timesInWords(n int64) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// periodInWords completes "in the last".
func periodInWords(window int64) string {
	const day = 24 * time.Hour
	switch d := time.Duration(window); {
	case d > day && d%day == 0:
		return fmt.Sprintf("%d days", d/day)
	case d > time.Hour && d%time.Hour == 0:
		return fmt.Sprintf("%d hours", d/time.Hour)
	default:
		return quantity.Duration(d)
	}
}

func (t *topUps) amount(units int64) string { return amountText(units, t.GetScale()) }

// Charge returns what the card is charged for a top-up.
func (t *topUps) Charge(topUp activity.TopUp) string {
	units, currency := activity.CardCharge(topUp)
	return strings.TrimSpace(amountText(units, activity.ScaleOf(currency, t.GetScale())) + " " + currency)
}

// Progress says how far the open top-up has come.
func (t *topUps) Progress() string {
	switch {
	case t.Open.GetLookupOnly():
		return "Workers only look up whether the card was charged, and do not charge it. A payment that they find is credited."
	case t.Open.GetUnknown():
		return "The payment processor has not said whether the card was charged. A worker will ask again."
	case t.Open.GetLease() == 0:
		return "It waits for a worker. The card has not been charged yet."
	case t.calendar.Past(t.Open.GetLeasedUntil()):
		return "A worker took it, but the account has not been credited. The card may have been charged."
	}
	return "A worker is charging the card."
}

// nextTries completes "Next try:" for each obstacle that is not only a wait.
var nextTries = map[ballastv1.TopUpObstacle]string{
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNSPECIFIED: "when spending takes the account below the threshold",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNUSED:      "when the customer spends again",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_FROZEN:      "when the account is unfrozen",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SOURCE:      "when its source account may pay again, and the customer spends",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_DEBT:        "when three top-ups would pay the debt, and the customer spends again",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_CEILING:     "when the amount fits below the account's ceiling",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_GRANTS:      "when the account has room for another grant",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_COUNT_CAP:   "when an earlier try no longer counts against the limit",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SUM_CAP:     "when an earlier top-up no longer counts against the limit",
}

// Pause says since when the top-ups are paused, and why.
func (t *topUps) Pause() string {
	return activity.Style{Time: func(at int64) string { return t.calendar.text(at, minuteLayout) }}.Pause(t.GetTopUpPolicyResponse)
}

// Command returns the command that ends an obstacle with a flag, such as --resume.
func (t *topUps) Command(flag string) string {
	return "ballast topup policy " + activity.ShellWord(t.GetPolicy().GetAccount()) + " " + flag
}

// NextTry says when the next top-up opens, or all that it waits for.
func (t *topUps) NextTry() string {
	conditions := []string{t.firstCondition()}
	if t.GetPaused() && t.GetFinalDecline() {
		conditions = append(conditions, withAnotherCard)
	}
	for _, obstacle := range activity.FurtherObstacles(t.GetTopUpPolicyResponse) {
		conditions = append(conditions, t.endOf(obstacle))
	}
	return strings.Join(conditions, ", and ")
}

const withAnotherCard = "when the customer gives another card"

// endOf completes "Next try:" for an obstacle.
func (t *topUps) endOf(obstacle ballastv1.TopUpObstacle) string {
	if obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_FROZEN && t.Payer.GetSuspended() {
		return "when the suspension ends"
	}
	return nextTries[obstacle]
}

func (t *topUps) firstCondition() string {
	at := max(t.GetRestsUntil(), t.GetLooksAt())
	when := t.calendar.text(at, minuteLayout) + ", in " + t.calendar.Left(at)
	switch obstacle := t.GetHeldBack(); {
	case t.GetPolicy().GetOff() && t.GetPaused():
		return "when the top-ups are switched on and resumed"
	case t.GetPaused():
		return "when the policy is resumed"
	case t.GetFinalDecline() && t.GetPolicy().GetOff():
		return "when the top-ups are switched on with another card"
	case t.GetFinalDecline():
		return withAnotherCard
	case t.GetPolicy().GetOff():
		return "when the top-ups are switched on"
	case obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF:
		return when
	case t.calendar.Past(at):
		return t.endOf(obstacle)
	default:
		return t.endOf(obstacle) + ", but not before " + when
	}
}

// AtLimit reports whether one of the policy's limits holds a top-up back.
func (t *topUps) AtLimit() bool {
	obstacle := t.GetHeldBack()
	return obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_COUNT_CAP || obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SUM_CAP
}

// OwesTooMuch reports whether the debt holds a top-up back.
func (t *topUps) OwesTooMuch() bool {
	const debt = ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_DEBT
	return t.GetHeldBack() == debt || slices.Contains(activity.FurtherObstacles(t.GetTopUpPolicyResponse), debt)
}

// CardTests returns why the account waits although its card has had no decline, or "".
func (t *topUps) CardTests() string {
	if !activity.WaitsAfterCardTests(t.GetTopUpPolicyResponse) {
		return ""
	}
	return activity.CardTestCause
}

// Resume returns the command that ends the wait after a decline. It returns "" if the card would
// still not be tried: no top-up is due, or something else holds it back.
func (t *topUps) Resume() string {
	p, obstacle := t.GetPolicy(), t.GetHeldBack()
	waits := obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF || obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNUSED
	capped := p.GetCountCap() != nil && t.GetCounted() >= p.GetCountCap().GetLimit() ||
		p.GetSumCap() != nil && p.GetAmount() > p.GetSumCap().GetLimit()-t.GetSummed()
	if t.GetDeclines() == 0 && t.CardTests() == "" || !waits || capped {
		return ""
	}
	return t.Command("--resume")
}

// DeclineLink returns the address of the last decline's row.
func (t *topUps) DeclineLink() string {
	return entryAddress(t.Decline.GetCreditAccount(), t.Decline.GetSequence())
}

// isAboutTopUps reports whether a row is about a top-up or its policy.
func isAboutTopUps(r *row) bool {
	return r.Entry.GetTopUp() != nil || r.Entry.GetTopUpPolicy() != nil || r.Entry.GetHeldBack() != nil || r.Entry.GetPausesTopUps()
}
