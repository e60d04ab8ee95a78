package format

// BooksOpeningBalance reports whether the operation books a balance from another system, corrects
// one, or reverses such an entry. A chargeback of such an entry does not: real money goes back.
func (op *Operation) BooksOpeningBalance() bool {
	if op.Kind.Entry() == EntryReversal {
		return op.GetSource().OpeningBalance
	}
	return op.GetTerms().OpeningBalance
}
