package opid

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"strings"

	"github.com/ballastdb/ballast/internal/limits"
)

// Meter begins the ids of a meter's steps, in every library.
const Meter = "meter-"

// OfHoldsCharge returns the id of the charge of a hold. A cost of 0 has another id, so that an
// overlapping try of the same job can still charge.
func OfHoldsCharge(hold string, cost int64) string {
	if cost == 0 {
		return OfCharge(Canonical(hold), "/no-charge")
	}
	return ChargeOf(hold)
}

// ChargeOf returns the id under which a hold's job is charged.
func ChargeOf(hold string) string { return OfCharge(Canonical(hold), "/charge") }

const uuidPattern = `[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`

var uuidForm = regexp.MustCompile(`^` + uuidPattern + `$`)

// Canonical returns a UUID in lower case, and any other id unchanged.
func Canonical(id string) string {
	if lower := strings.ToLower(id); lower != id && uuidForm.MatchString(id) {
		return lower
	}
	return id
}

// OfCharge returns the id of one of the operations that book the job with this id. If the suffix
// would make it too long, a hash stands for the id.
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

// CutStep splits an id that a library has derived from a job's. The suffix is empty for other ids.
func CutStep(id string) (job, suffix string) {
	at := max(0, strings.LastIndexByte(id, '/'))
	switch id[at:] {
	case "/charge", "/late", "/part1", "/part2", "/part3":
		return id[:at], id[at:]
	}
	return id, ""
}

// IsPart reports whether an id ends like a try for a part of a charge: /part1 to /part3.
func IsPart(id []byte) bool {
	_, suffix := CutStep(string(id[max(0, len(id)-len("/part1")):]))
	return strings.HasPrefix(suffix, "/part")
}

// IsLate reports whether an id ends like those of LateCharges.
func IsLate(id []byte) bool {
	_, suffix := CutStep(string(id[max(0, len(id)-len("/part1")):]))
	return suffix != ""
}
