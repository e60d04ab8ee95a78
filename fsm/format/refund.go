package format

var errCharge = &FieldError{"charge", "want the id of a charge or of its hold: 1 to 255 bytes of text"}

func validateRefund(op *Operation) *FieldError {
	if id := op.GetTerms().Payment; len(id) == 0 || len(id) > MaxIDLen || !isText(id) {
		return errCharge
	}
	if op.Entry != 0 {
		return errForeign
	}
	return validateAllOrPart(op)
}

// IsCharge reports whether a refund can name entries of this kind.
func (k EntryKind) IsCharge() bool {
	return k == EntryDebit || k == EntryTransfer || k == EntryUpTo || k == EntryHoldCaptured
}

// Overrun is what a refund needs to know about the second entry of a capture above its hold. That
// entry follows the capture's, and has the same accounts.
type Overrun struct {
	Amount int64
	Source Extension
}

// OverrunOf returns the Overrun for such an entry.
func OverrunOf(e *Entry) *Overrun { return &Overrun{e.Amount, *SourceOf(e)} }

func (o *Overrun) code(c *coder) {
	c.ints(&o.Amount)
	c.require(o.Amount > 0)
	o.Source.code(c)
}
