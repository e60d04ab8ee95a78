package opid

import (
	"regexp"
	"strings"
)

// each begins the ids of ballast each.
const each = "each/"

// OfEach returns the id of the operation that a run of ballast each makes for an account. A run's
// id has no slash, so two runs never share an id.
func OfEach(run, account string) string { return each + run + "/" + account }

// derivedPattern is a UUID of version 8, as the ids of top-ups and of allowances' grants are.
const derivedPattern = `[[:xdigit:]]{8}-[[:xdigit:]]{4}-8[[:xdigit:]]{3}-[[:xdigit:]]{4}-[[:xdigit:]]{12}`

var (
	// random matches the start of the ids that Ballast's programs draw at random. The ids that are
	// derived from such an id start with it.
	random = regexp.MustCompile(`^((` + Meter + `|import-preview:)?` + uuidPattern + `|console-[a-z2-7]{26})`)
	// beforeAccount matches what ballast each and an import put before an account to make an id.
	beforeAccount = regexp.MustCompile(`^(` + each + `[^/]*/?|` + ImportLabel + `[^:]*:?|` + ImportAccount + `|` + ImportBalance + `|` +
		ImportDebt + `)`)
	derived = regexp.MustCompile(`^` + derivedPattern)
	// nameBased matches the start of an id that begins with a UUID of version 3 or 5.
	nameBased = regexp.MustCompile(`^[[:xdigit:]]{8}-[[:xdigit:]]{4}-[35][[:xdigit:]]{3}-[89abAB][[:xdigit:]]{3}-[[:xdigit:]]{12}`)
	// hashed matches the start of an id of EndOfHold, of OfCharge for a long id, or of a restore.
	hashed = regexp.MustCompile(`^(end-of-hold-[0-9a-f]{32}|[0-9a-f]{64}/|` + Restored + `)`)
)

// IsWithin reports whether a tenant with this prefix may use an id. No other tenant can have it,
// because it has the prefix, or cannot be guessed. IsNameBased finds the exception.
func IsWithin(prefix, id string) bool {
	if strings.HasPrefix(id, prefix) {
		return true
	}
	rest := id[len(beforeAccount.FindString(id)):]
	return strings.HasPrefix(rest, prefix) || random.MatchString(rest) && !IsDerived(id)
}

// IsDerived reports whether an id begins like those that the state gives to top-ups and grants.
func IsDerived(id string) bool { return derived.MatchString(id) }

// IsNameBased reports whether an id begins with a UUID of version 3 or 5. Such a UUID is a hash of
// a name, so two tenants get the same UUID from the same name.
func IsNameBased[Text string | []byte](id Text) bool {
	const versionAt = 14 // looking there first spares most ids the pattern
	return len(id) > versionAt && (id[versionAt] == '3' || id[versionAt] == '5') && nameBased.MatchString(string(id))
}

// IsOpaque reports whether Ballast may have derived an id in a way that drops the prefix. Anyone
// can compute such an id, so it does not show which tenant it belongs to.
func IsOpaque(id string) bool { return IsDerived(id) || hashed.MatchString(id) }

// IsReserved reports whether ids with this prefix could be ids that Ballast makes for any tenant.
func IsReserved(prefix string) bool {
	return beforeAccount.MatchString(prefix) || random.MatchString(prefix) || IsOpaque(prefix)
}
