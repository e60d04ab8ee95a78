package console

import (
	"errors"
	"slices"
	"strconv"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file finds the entries that took effect together with one.

// groupReach is how many entries are read on either side of one, to find the ends of its group.
const groupReach = 100

// entryIfShown returns an entry, or nil if it has expired or is another tenant's.
func (v *pageRequest) entryIfShown(sequence uint64) (*ballastv1.Entry, error) {
	e, err := v.client.Entry(v.ctx, sequence, v.read()...)
	if errors.Is(err, client.ErrUnknownEntry) || errors.Is(err, client.ErrExpired) {
		return nil, nil
	}
	return e, err
}

// readOperation returns the charge that a form names. A capture above its hold has two entries.
func (v *pageRequest) readOperation(f *form) ([]*ballastv1.Entry, error) {
	sequence, err := strconv.ParseUint(f.Fields.Get("entry"), 10, 63)
	if err != nil || sequence == 0 {
		return nil, badForm()
	}
	e, err := v.client.Entry(v.ctx, sequence, v.read()...)
	switch {
	case err != nil:
		return nil, err
	case !isCharge(e, f.Account.GetId()):
		return nil, client.ErrUnknownEntry
	case e.GetExcess() != 0:
		excess, err := v.client.Entry(v.ctx, sequence+1, v.read()...)
		return []*ballastv1.Entry{e, excess}, err
	case e.GetOverrun() && e.GetHold() == nil:
		if before, err := v.entryIfShown(sequence - 1); err != nil || before.GetExcess() != 0 {
			return []*ballastv1.Entry{before, e}, err
		}
	}
	return []*ballastv1.Entry{e}, nil
}

// readGroup returns the entries of an entry's atomic group, oldest first, with the automatic ones
// between them. That is only the entry itself if it is in no group. It returns nil if the group is
// too long, or if a part of it cannot be read.
func (v *pageRequest) readGroup(e *ballastv1.Entry) ([]*ballastv1.Entry, error) {
	if e.GroupPlace == nil {
		return []*ballastv1.Entry{e}, nil
	}
	before, err := v.readUpTo(e, -1, ballastv1.GroupPlace_GROUP_PLACE_FIRST)
	if before == nil {
		return nil, err
	}
	after, err := v.readUpTo(e, 1, ballastv1.GroupPlace_GROUP_PLACE_LAST)
	if after == nil {
		return nil, err
	}
	slices.Reverse(before)
	group := append(before, after[1:]...)
	if last := group[len(group)-1]; last.GetExcess() != 0 {
		excess, err := v.client.Entry(v.ctx, last.GetSequence()+1, v.read()...)
		return append(group, excess), err
	}
	return group, nil
}

// readUpTo returns an entry and its neighbours in one direction, up to one with a place, or nil.
func (v *pageRequest) readUpTo(e *ballastv1.Entry, direction int64, place ballastv1.GroupPlace) (entries []*ballastv1.Entry, err error) {
	for ; e != nil && len(entries) <= groupReach; e, err = v.entryIfShown(e.GetSequence() + uint64(direction)) {
		if entries = append(entries, e); e.GetGroupPlace() == place {
			return entries, nil
		}
	}
	return nil, err
}

// moneyOf returns a function that writes minor units of an entry's ledger with its asset.
func (v *pageRequest) moneyOf(e *ballastv1.Entry) func(int64) string {
	asset := v.assetOf(e.GetLedger())
	return func(units int64) string { return amountText(units, e.GetScale()) + " " + asset }
}
