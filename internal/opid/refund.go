package opid

import (
	"strconv"
	"strings"
)

const refundStep = "/entry-"

// OfRefund returns the id under which the refund of a reference reverses an entry.
func OfRefund(id string, sequence uint64) string {
	return OfCharge(Canonical(id), refundStep+strconv.FormatUint(sequence, 10))
}

// EntryInRefundID returns the number in an id that ends like those of OfRefund. After a restore,
// the reversed entry may have another number.
func EntryInRefundID(id string) (sequence uint64, ok bool) {
	_, number, found := strings.CutLast(id, refundStep)
	if !found {
		return 0, false
	}
	sequence, err := strconv.ParseUint(number, 10, 64)
	return sequence, err == nil
}

// OfEmptyRefund returns the id of the refusal which records that the refund of a reference found
// nothing left. oldest is the reference's oldest entry, so that the id says nothing about others.
func OfEmptyRefund(id string, oldest uint64) string {
	return OfCharge(Canonical(id), "/nothing-left-"+strconv.FormatUint(oldest, 10))
}
