package console

import (
	"errors"
	"maps"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/issuetime"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// preview asks the cluster what the form's operations would do, and writes that into the form.
func (f *form) preview(v *pageRequest, ops []*ballastv1.Operation) error {
	answer, err := issuetime.Preview(v.ctx, v.client, client.Group(ops...)...)
	if wrong, is := errors.AsType[*client.InvalidError](err); is { // such as a cluster version that lacks the action
		f.Obstacle = capitalized(wrong.Problem) + "."
		return nil
	}
	if err != nil {
		return err
	}
	switch results := answer.GetResults(); {
	case !opinfo.Applied(results[0]):
		if refusal := f.refusalInWords(results[results[0].GetFailedMember()]); f.HasAmount && f.filledIn() {
			f.Problems["amount"], f.Reviewing = refusal, false
		} else {
			f.Obstacle = refusal
		}
	case f.describe != nil:
		f.describe(answer)
	}
	for _, t := range answer.GetTopUps() {
		charged := "charged"
		if t.GetPrice() != 0 {
			charged += " " + activity.Plain.Money(t.GetPrice(), t.GetCurrency(), t.GetScale())
		}
		f.Effects = append(f.Effects, "An automatic top-up of "+amountText(t.GetAmount(), t.GetScale())+" "+v.assetOf(t.GetLedger())+
			" starts for "+t.GetAccount()+", so the customer's card is "+charged+". If that does not reach the threshold, more follow.")
	}
	return nil
}

// describeReturn says what becomes of the credit that refunds or a release give back.
func describeReturn(text func(int64) string, scale uint32, results ...*ballastv1.Result) (effects []string) {
	var revoked, cancelled int64
	returned := map[string]int64{} // by currency
	for _, result := range results {
		cancelled += result.GetEffect().GetWriteOffCancelled()
		for _, change := range result.GetEffect().GetChanges() {
			revoked += change.GetRevoked()
			if change.GetRefund() != 0 {
				returned[change.GetCurrency()] += change.GetRefund()
			}
		}
	}
	if cancelled != 0 {
		effects = append(effects, text(cancelled)+" cancels a write-off, so the customer does not get that part.")
	}
	if revoked != 0 {
		effects = append(effects, text(revoked)+" of it is revoked at once, because its plan was reduced or its grant revoked.")
		if len(returned) == 0 {
			effects = append(effects, "If the payment for that credit was refunded, the customer has that money already.")
		}
	}
	for _, currency := range slices.Sorted(maps.Keys(returned)) {
		money := activity.Plain.Money(returned[currency], currency, scale)
		if currency == "" {
			money = text(returned[currency])
		}
		effects = append(effects, money+" of the price is booked as returned. Refund that money once, with your payment processor.")
	}
	if expired := expiredOf(results); expired > 0 {
		effects = append(effects, text(expired)+" of it came from grants that have ended. That part is lost at once, and cannot be spent. "+
			"To give the customer that part too, give goodwill credit.")
	}
	return effects
}

// expiredOf returns how much of the credit that comes back is lost at once, in minor units.
func expiredOf(results []*ballastv1.Result) (expired int64) {
	for _, result := range results {
		expired += result.GetEffect().GetExpired()
	}
	return expired
}
