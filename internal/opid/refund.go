package opid

import (
	"strconv"
	"strings"
)

// OfRefund returns the id under which the refund of a reference reverses an entry.
func OfRefund(id string, sequence uint64) string {
	return OfCharge(Canonical(id), refundSuffix(sequence))
}

// IsOfRefund reports whether an id ends like those that OfRefund returns for an entry.
func IsOfRefund(id string, sequence uint64) bool {
	return strings.HasSuffix(id, refundSuffix(sequence))
}

func refundSuffix(sequence uint64) string { return "/entry-" + strconv.FormatUint(sequence, 10) }

// OfEmptyRefund returns the id of the refusal which records that the refund of a reference found
// nothing left. oldest is the reference's oldest entry, so that the id says nothing about others.
func OfEmptyRefund(id string, oldest uint64) string {
	return OfCharge(Canonical(id), "/nothing-left-"+strconv.FormatUint(oldest, 10))
}
