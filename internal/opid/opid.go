// Package opid has the rules by which Ballast derives operation ids from a caller's id. A derived
// id is an id like any other: it can be looked up, it names a hold, and another operation that uses
// it is a conflict.
package opid

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/limits"
)

// InGroup returns the id of an operation that has none of its own, at a place of a group with this
// key. Places count from 0 and ids from 1, so the second operation is KEY/2.
func InGroup(key string, place int) string { return key + "/" + strconv.Itoa(place+1) }

// CutPlace is the inverse of InGroup. It returns false if InGroup does not make such an id.
func CutPlace(id string) (key string, place int, ok bool) {
	key, number, _ := strings.CutLast(id, "/")
	n, err := strconv.Atoi(number)
	if key == "" || err != nil || n < 1 || n > limits.Group || InGroup(key, n-1) != id {
		return "", 0, false
	}
	return key, n - 1, true
}

// EndOfHold returns the id of a Redis script's capture or void that has none of its own. It is a
// hash, so that no caller or group has it by chance.
func EndOfHold(hold string, amount int64) string {
	sum := sha256.Sum256([]byte(LegacyEndOfHold(hold, amount)))
	return "end-of-hold-" + hex.EncodeToString(sum[:16])
}

// LegacyEndOfHold returns that id before cluster version 3: HOLD/AMOUNT.
func LegacyEndOfHold(hold string, amount int64) string {
	return hold + "/" + strconv.FormatInt(amount, 10)
}

// LegacyTries is how many tries a watched Redis transaction has before cluster version 3.
const LegacyTries = 16

// LegacyTry returns the id of a try of a watched Redis transaction before cluster version 3. Tries
// count from 0: ID, ID+1 and so on.
func LegacyTry(id string, try int) string {
	if try == 0 {
		return id
	}
	return id + "+" + strconv.Itoa(try)
}
