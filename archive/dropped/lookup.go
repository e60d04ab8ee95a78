package dropped

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// lookupsAtOnce and lookupTimeout are those of a worker with its defaults.
	lookupsAtOnce = 8
	lookupTimeout = 30 * time.Second
)

// finishTopUps handles the top-ups that have no outcome in the old history: those that were open at
// its end, and those that the old cluster may have made after it. It adds an item for each that the
// processor knows or may know.
func (a *applier) finishTopUps(ctx context.Context) error {
	if err := a.sync(ctx); err != nil {
		return err
	}
	cards := a.Cards()
	ledgers, err := a.client.Ledgers(ctx)
	if err != nil {
		return err
	}
	currencies := map[string]string{}
	for _, l := range ledgers {
		currencies[l.GetName()] = l.GetAsset()
	}
	found := make([][]*Item, len(cards))
	failures := make([]error, len(cards))
	untried, err := inRounds(ctx, len(found), a.Patience, func(i int) bool {
		card := cards[i]
		found[i], failures[i] = a.lookUp(ctx, card, currencies[card.Ledger])
		return failures[i] == nil
	})
	if err != nil {
		return err
	}
	failure := cmp.Or(failures...)
	a.LookedUp = failure == nil && untried == 0
	for _, item := range slices.Concat(found...) {
		a.Items = append(a.Items, item)
		a.compare(item, Present)
		if item.Status == Check && a.live.credit(item.Entry.GetTopUp().GetId()) != nil {
			item.set(Present, "") // a worker or an operator has credited it since
		}
		if item.unanswered {
			continue
		}
		if err := a.endTopUp(ctx, item); err != nil {
			return err
		}
	}
	if untried > 0 {
		return errors.Join(fmt.Errorf("the processor does not answer, so %d accounts were not looked up: %w", untried, failure), a.flush(ctx))
	}
	return nil
}

// lookUp asks the processor for an account's charges, up to the first that it does not have. If it
// fails, the last item says so too.
func (a *applier) lookUp(ctx context.Context, card oldhistory.Card, currency string) (items []*Item, _ error) {
	for i, charge := range card.Charges {
		if a.processor == nil && !charge.Open {
			break
		}
		e := &ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN, OperationId: charge.ID, CreditAccount: card.Account, Ledger: card.Ledger,
			Scale: card.Scale, TopUp: &ballastv1.TopUpChange{Id: charge.ID, Amount: charge.Amount},
		}
		if charge.Price != 0 {
			e.TopUp.Price, e.TopUp.Currency = &charge.Price, &charge.Currency
		}
		item := &Item{Entry: e, Payment: charge.Payment}
		command := creditByHand(e)
		if a.processor == nil {
			item.set(Check, "this top-up was open, and may have been paid: add --processor. Or look it up, and if it was paid: %s", command)
			return append(items, item), nil
		}
		limited, cancel := context.WithTimeout(ctx, lookupTimeout)
		outcome, err := a.processor.Lookup(limited, topup.ChargeFor(&ballastv1.TopUpRecord{
			Id: charge.ID, Account: card.Account, Ledger: card.Ledger, Amount: charge.Amount, Scale: card.Scale,
			PaymentReference: charge.Payment, Price: e.GetTopUp().Price, Currency: e.GetTopUp().Currency,
		}, currency))
		cancel()
		switch {
		case err != nil:
			item.unanswered = !charge.Open
			item.set(Check, "the processor did not answer, so run this command again: %v", err)
			return append(items, item), err
		case outcome.Status == topup.Declined && outcome.Reference == "" && !outcome.Final:
			return items, nil
		case outcome.Status == topup.Declined:
			said := outcome.Settlement(0)
			e.Kind, e.TopUp.Final, e.TopUp.Reason = ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED, &said.Final, &said.Reason
			item.Status = Automatic
		case outcome.Status == topup.Succeeded && !charge.Guessed:
			e.Kind = ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED
			e.Amount = charge.Amount
			item.set(Missing, "only the processor knows this payment")
		case charge.Guessed:
			e.TopUp.Amount = 0
			item.set(Check, "the processor has this charge, but its amount is not known here. If it was paid: %s", command)
		default:
			item.set(Check, "the payment is pending, so run this command again later")
		}
		if i == len(card.Charges)-1 && !charge.Open && item.Status != Check {
			item.set(Check, "this is the account's last top-up that can be looked up: search the processor for later charges")
		}
		if r := outcome.Reference; len(r) <= limits.Reference && !strings.ContainsFunc(r, unicode.IsControl) {
			e.Reference = r
		}
		items = append(items, item)
	}
	return items, nil
}
