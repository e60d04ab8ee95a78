package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/ownmember"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// scaleOfOperation returns the scale of an operation's ledger. It remembers the scale of what the
// operation creates, for the later operations of its group.
func (c *call) scaleOfOperation(op *ballastv1.Operation) (*uint32, error) {
	if k := op.GetCreateAccount(); k != nil && k.GetLedger() == "" && k.GetParent() == "" {
		return nil, invalid("ledger", "it is missing: name the account's ledger, or its parent")
	}
	if k := op.GetChargeback(); k != nil && k.GetOf() == nil {
		return nil, invalid("payment", "it is missing: send the id of a credit, a grant or a top-up, or the sequence number of its entry")
	}
	scale, err := c.scaleOfNames(opinfo.Names(op))
	if err != nil {
		if scale, err = c.scaleOfRepeat(op.GetId(), err); err != nil {
			return nil, err
		}
	}
	if ledger := op.GetCreateLedger(); ledger != nil {
		scale = &ledger.Scale
	}
	if name, creates := opinfo.Creates(op); creates {
		if c.created == nil {
			c.created = map[opinfo.Name]*uint32{}
		}
		c.created[name] = scale
	}
	return scale, nil
}

// scaleOfNames returns the scale of the first name that exists before the request, or that its
// group creates. It returns nil if there is no such name.
func (c *call) scaleOfNames(names iter.Seq[opinfo.Name]) (*uint32, error) {
	for name := range names {
		if name.Has(opinfo.Created) || name.Class() == opinfo.Ledger && name.ID == "" { // a parent may stand for the ledger
			continue
		}
		if scale, created := c.created[name.Key()]; created {
			return scale, nil
		}
		switch name.Class() {
		case opinfo.Ledger:
			return c.scaleOfLedger(name.ID)
		case opinfo.Account:
			return c.scaleOfAccount(name.ID)
		case opinfo.Hold:
			return c.scaleOfHold(name.ID)
		case opinfo.Grant:
			return c.scaleOfGrant(name.ID)
		case opinfo.TopUp:
			return c.scaleOfTopUp(name.ID)
		case opinfo.Entry:
			return c.scaleOfEntry(name.Sequence)
		case opinfo.Charge:
			return c.scaleOfCharge(name.ID)
		case opinfo.Payment:
			return c.scaleOfPayment(name.ID)
		}
		return nil, fmt.Errorf("cannot look up the number of decimal places for an identifier of class %d", name.Class())
	}
	return nil, nil
}

// scaleOfRepeat replaces the failure to find what an operation names. Holds, grants, top-ups and
// entries are forgotten after some time, but a repeat must still get its first answer. So if the
// key took effect, its entry gives the scale.
func (c *call) scaleOfRepeat(id string, failure error) (*uint32, error) {
	status := explain(failure).status
	if c.givenKey == "" || status != http.StatusNotFound && status != http.StatusGone {
		return nil, failure
	}
	known, err := c.client.Operation(c.r.Context(), id)
	if e := known.GetEntry(); e != nil {
		return &e.Scale, nil
	}
	return nil, cmp.Or(err, failure)
}

func (c *call) scaleOfAccount(id string, options ...client.ReadOption) (*uint32, error) {
	if id == "" {
		return nil, invalid("account", "it is missing")
	}
	if scale, known := c.config.Scales.OfAccount(c.token, id); known {
		return &scale, nil
	}
	account, err := c.client.Account(c.r.Context(), id, options...)
	if errors.Is(err, client.ErrUnknownAccount) {
		return nil, notFound("unknown_account", fmt.Sprintf("There is no account %q. Nothing was done.", id))
	}
	if err != nil {
		return nil, err
	}
	return &account.Scale, nil
}

func (c *call) scaleOfLedger(name string) (*uint32, error) {
	scale, err := c.config.Scales.OfLedger(c.r.Context(), c.client, c.token, name)
	if errors.Is(err, client.ErrUnknownLedger) {
		return nil, notFound("unknown_ledger", fmt.Sprintf("There is no ledger %q that you may use. Nothing was done.", name))
	}
	if err != nil {
		return nil, err
	}
	return &scale, nil
}

// ownReadTime limits a read from the door's own member, and the age of that member's state.
const ownReadTime = time.Second

// readHere reads from the door's own member, or returns nil. That is enough for a scale, because an
// id keeps its ledger for as long as its history is kept.
func readHere[T any](c *call, id string, read func(context.Context, string, ...client.ReadOption) (*T, error)) *T {
	ctx, cancel := context.WithTimeout(ownmember.Only(c.r.Context()), ownReadTime)
	defer cancel()
	var age time.Duration
	answer, err := read(ctx, id, client.Stale(), client.OnState(func(s *ballastv1.ReadState) { age = time.Duration(s.GetAge()) }))
	if err != nil || age < 0 || age > ownReadTime {
		return nil
	}
	return answer
}

func (c *call) scaleOfHold(id string) (*uint32, error) {
	if hold := readHere(c, id, c.client.GetHold); hold != nil {
		return &hold.Scale, nil
	}
	hold, err := c.client.GetHold(c.r.Context(), id)
	if errors.Is(err, client.ErrUnknownHold) {
		return nil, notFound("unknown_hold", fmt.Sprintf("There is no hold %q, or its history has expired. Nothing was done.", id))
	}
	if err != nil {
		return nil, err
	}
	return &hold.Scale, nil
}

func (c *call) scaleOfGrant(id string) (*uint32, error) {
	grant, err := c.client.GetGrant(c.r.Context(), id)
	if errors.Is(err, client.ErrUnknownGrant) {
		return nil, notFound("unknown_grant", fmt.Sprintf("No grant %q is remembered. Nothing was done.", id))
	}
	if err != nil {
		return nil, err
	}
	return &grant.Scale, nil
}

func (c *call) scaleOfTopUp(id string) (*uint32, error) {
	topUp, err := c.client.GetTopUp(c.r.Context(), id)
	if errors.Is(err, client.ErrUnknownTopUp) {
		return nil, notFound("unknown_top_up", fmt.Sprintf("No top-up %q is remembered.", id))
	}
	if err != nil {
		return nil, err
	}
	return &topUp.Scale, nil
}

func (c *call) scaleOfEntry(sequence uint64) (*uint32, error) {
	entry, err := c.client.Entry(c.r.Context(), sequence)
	if errors.Is(err, client.ErrUnknownEntry) {
		return nil, notFound("unknown_entry", fmt.Sprintf("There is no entry %d that you may see. Nothing was done.", sequence))
	}
	if err != nil {
		return nil, err
	}
	return &entry.Scale, nil
}

func (c *call) scaleOfCharge(id string) (*uint32, error) {
	if id == "" {
		return nil, invalid("charge", "it is empty")
	}
	for _, candidate := range []string{id, opid.ChargeOf(id)} {
		if e := readHere(c, candidate, c.client.Operation).GetEntry(); e != nil {
			return &e.Scale, nil
		}
	}
	e, expired, err := activity.EntryOfCharge(c.r.Context(), c.client, id)
	if err != nil {
		return nil, err
	}
	if expired {
		return nil, notFound("unknown_entry", fmt.Sprintf(activity.ChargeExpired+" Nothing was done.", id))
	}
	if e == nil {
		return nil, notFound("unknown_entry", fmt.Sprintf("Nothing was charged under the id %q. Nothing was done.", id))
	}
	return &e.Scale, nil
}

func (c *call) scaleOfPayment(id string) (*uint32, error) {
	if id == "" {
		return nil, invalid("payment", "it is empty")
	}
	payment, err := c.client.FindPayment(c.r.Context(), id)
	if errors.Is(err, client.ErrUnknownEntry) {
		return nil, notFound("unknown_entry", fmt.Sprintf("No credit, grant or top-up %q is known. Nothing was done. A paid top-up's id is "+
			"forgotten after 400 days (sooner before cluster version 8): "+
			"find its top_up_succeeded entry by its reference, and send that entry's sequence.", id))
	}
	if err != nil {
		return nil, err
	}
	return &payment.Scale, nil
}
