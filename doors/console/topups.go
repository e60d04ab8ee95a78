package console

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/quantity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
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
	// Open is the open top-up, or nil.
	Open *ballastv1.TopUpRecord
	// Decline is the last of the declines in a row. It is nil if there is none, or if it was not
	// found in time.
	Decline *ballastv1.Entry
}

func (v *pageRequest) readTopUps(page *customer) error {
	if page.Account.GetSystem() {
		return nil
	}
	payer := page.Payer().GetId()
	policy, err := v.client.GetTopUpPolicy(v.ctx, payer, v.read()...)
	switch {
	case errors.Is(err, client.ErrNoTopUpPolicy), denied(err):
		return nil
	case err != nil || policy.GetPolicy().GetOff() && policy.GetOpenTopUp() == "":
		return err
	}
	page.TopUps = &topUps{GetTopUpPolicyResponse: policy, calendar: v.calendar}
	if policy.GetDeclines() > 0 {
		page.TopUps.Decline = v.lastDecline(payer)
	}
	if id := policy.GetOpenTopUp(); id != "" {
		page.TopUps.Open, err = v.client.GetTopUp(v.ctx, id, v.read()...)
	}
	if errors.Is(err, client.ErrUnknownTopUp) { // the second read came from a member that lags
		return nil
	}
	return err
}

// lastDecline returns nil if the entry cannot be read. The page then shows only how many there are.
func (v *pageRequest) lastDecline(account string) *ballastv1.Entry {
	ctx, cancel := context.WithTimeout(v.ctx, declineTime)
	defer cancel()
	declines := client.Stretch{Kinds: &client.Kinds{declinedTopUp}}
	for e := range v.client.History(ctx, account, declines, v.read(client.WithPageSize(1))...) {
		return e
	}
	return nil
}

// Terms describes the policy.
func (t *topUps) Terms() string {
	p := t.GetPolicy()
	if p.GetOff() {
		return "Automatic top-ups are switched off."
	}
	text := "Charges " + t.amount(p.GetAmount())
	if p.GetTarget() != 0 {
		text = "Tops up to " + t.amount(p.GetTarget())
	}
	text += " when less than " + t.amount(p.GetThreshold()) + " is available"
	if p.GetIgnoreHolds() {
		text += " or on hold"
	}
	text += "."
	if c := p.GetCountCap(); c != nil {
		text += fmt.Sprintf(" Tries: %d of at most %d in any %s.", t.GetCounted(), c.GetLimit(), quantity.Duration(time.Duration(c.GetWindow())))
	}
	if c := p.GetSumCap(); c != nil {
		text += fmt.Sprintf(" Charged: %s of at most %s in any %s.", t.amount(t.GetSummed()), t.amount(c.GetLimit()),
			quantity.Duration(time.Duration(c.GetWindow())))
	}
	return text
}

func (t *topUps) amount(units int64) string { return amountText(units, t.GetScale()) }

// Progress says how far the open top-up has come.
func (t *topUps) Progress() string {
	switch {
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
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNUSED:      "at the customer's next charge",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_FROZEN:      "when the account is unfrozen",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_CEILING:     "when the amount fits below the account's ceiling",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_COUNT_CAP:   "when the limit of tries has room",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SUM_CAP:     "when the limit of charges has room",
}

// NextTry says when the next top-up opens, or what it waits for.
func (t *topUps) NextTry() string {
	at := max(t.GetRestsUntil(), t.GetLooksAt())
	when := t.calendar.text(at, minuteLayout) + ", in " + t.calendar.Left(at)
	switch obstacle := t.GetHeldBack(); {
	case t.GetPaused():
		return "when the policy is resumed. It is paused, because a payment was taken back"
	case obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF:
		return when
	case t.calendar.Past(at):
		return nextTries[obstacle]
	default:
		return nextTries[obstacle] + ", but not before " + when
	}
}

// DeclineLink returns the address of the last decline's row.
func (t *topUps) DeclineLink() string {
	return entryAddress(t.Decline.GetCreditAccount(), t.Decline.GetSequence())
}
