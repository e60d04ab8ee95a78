package opid

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/ballastdb/ballast/internal/limits"
)

// Meter begins the ids of a meter's steps, in every library.
const Meter = "meter-"

// OfCharge returns the id of one of the operations by which a library books the charge with this
// id. If the suffix would make it too long, a hash stands for the id.
func OfCharge(id, suffix string) string {
	if len(id)+len(suffix) > limits.ID {
		sum := sha256.Sum256([]byte(id))
		id = hex.EncodeToString(sum[:])
	}
	return id + suffix
}

// LateCharges returns the ids under which a library books a charge whose first operation was
// refused: all of it after its hold has expired, and then the tries for the part that the debt
// limit covers. At most one of them takes effect.
func LateCharges(id string) []string {
	return []string{OfCharge(id, "/late"), OfCharge(id, "/part1"), OfCharge(id, "/part2"), OfCharge(id, "/part3")}
}

// InPlaceOf returns the ids under which a library books a charge or a late debit with this id, if
// that is refused.
func InPlaceOf(id string) []string {
	ids := LateCharges(id)
	if charge, isLate := strings.CutSuffix(id, "/late"); isLate {
		ids = append(ids, LateCharges(charge)[1:]...)
	}
	return ids
}
