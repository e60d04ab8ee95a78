package cells

import (
	"regexp"
	"strings"
)

// Warehouses and tools add their own prefixes and suffixes to a flag of deletion, and may write it
// as one word: _fivetran_deleted, _sdc_deleted_at, ISDELETED, is_deleted__c. So these patterns are
// matched against the letters of a column's name.
var (
	deletionName = regexp.MustCompile(`deleted|deletion|isdelete|delete(at|date|time|flag|flg|ind|mark)|` +
		`^delete$|^(is)?del(flag|flg)|gelöscht`)
	// aboutDeletion has the names that do not say whether a row is deleted.
	aboutDeletion = regexp.MustCompile(`canbedeleted|deletionprotect|(allow|prevent)deletion`)
	// keptName has the names that say the opposite. It is matched against words, because a prefix
	// may end in "un" or "non", as in mailgun_deleted.
	keptName = regexp.MustCompile(`notdeleted|\b(is)?(not|non|un) ?deleted`)

	saysDeleted = SetOf("x, -1, deleted")
)

// deletionColumn returns how to understand a flag or a date of deletion; nil if the column has
// another name.
func deletionColumn(name []string) func(cell string) Meaning {
	letters := strings.Join(name, "")
	if !deletionName.MatchString(letters) || aboutDeletion.MatchString(letters) {
		return nil
	}
	isDeleted := func(cell string) bool { return IsYes(cell) || IsDate(cell) || saysDeleted.Has(strings.ToLower(cell)) }
	if keptName.MatchString(strings.Join(name, " ")) {
		isDeleted = isNo
	}
	return func(cell string) Meaning {
		if isDeleted(cell) {
			return Unpaid
		}
		return Paid
	}
}
