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
	// keptName has the names that say the opposite, and aboutDeletion those that say neither.
	keptName      = regexp.MustCompile(`(not|non|un)deleted`)
	aboutDeletion = regexp.MustCompile(`canbedeleted|deletionprotect|(allow|prevent)deletion`)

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
	if keptName.MatchString(letters) {
		isDeleted = func(cell string) bool { return no.Has(strings.ToLower(cell)) }
	}
	return func(cell string) Meaning {
		if isDeleted(cell) {
			return Unpaid
		}
		return Paid
	}
}
