package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
)

var feeWords = cells.SetOf("fee, fees, commission, gebühr, gebühren, frais, comisión")

// feeDetector finds fees that the account paid beside the amounts. A column of fees alone is no
// evidence: many amounts include their fee, and a merchant does not take a processor's fee from a
// customer. So the file must be the statement of one account, and must show that fees are extra: by
// the name of the amount's column, or by a balance that moves by amount and fee.
type feeDetector struct {
	*reading
	fee, balance int  // -1: the file has none
	saysExtra    bool // the name of the amount's column says "after fees"
	prev         feeRow
	extra        tally
}

type feeRow struct {
	row
	text         string
	fee, balance int64
	hasBalance   bool
}

func newFeeDetector(r *reading) *feeDetector {
	d := &feeDetector{reading: r, fee: -1, balance: r.expect}
	if r.ToAccount == "" || r.Total {
		return d
	}
	for position, name := range r.table.Header() {
		words := cells.Words(name)
		isFee := slices.ContainsFunc(words, feeWords.Has) && !slices.ContainsFunc(words, currencyWords.Has)
		switch {
		case isFee && slices.Contains(words, "after"):
			d.saysExtra = d.saysExtra || r.isAmount(position)
		case r.isAmount(position):
		case isFee && d.fee < 0:
			d.fee = position
		case d.balance < 0 && balanceLabels.Has(strings.TrimPrefix(phrase(name), "running ")):
			d.balance = position
		}
	}
	return d
}

func (d *feeDetector) see(row []string, parsed *row) {
	if d.fee < 0 {
		return
	}
	this := feeRow{row: *parsed, text: strings.Clone(cell(row, d.fee))}
	if fee, err := d.units(this.text); err == nil {
		this.fee = max(fee, -fee)
	}
	balance, err := d.units(cell(row, d.balance))
	this.balance, this.hasBalance = balance, err == nil
	switch {
	case d.saysExtra && this.fee > 0 && !this.credit, this.paidFeeAfter(d.prev):
		d.extra.add(&this.row, this.text)
	case d.prev.paidFeeAfter(this): // the newest row comes first
		d.extra.add(&d.prev.row, d.prev.text)
	}
	d.prev = this
}

// paidFeeAfter reports whether the balance has moved by this row's amount and fee since another.
func (r feeRow) paidFeeAfter(before feeRow) bool {
	return r.fee > 0 && r.hasBalance && before.hasBalance && r.balance-before.balance == r.signedUnits()-r.fee
}

func (d *feeDetector) evidence() []evidence {
	if d.extra.rows == 0 {
		return nil
	}
	name := d.table.Header()[d.fee]
	return []evidence{{
		topic:   aboutFees,
		finding: fmt.Sprintf("column %q has a fee on %s that the amount does not include, such as %.40q", name, d.extra.where(), d.extra.text),
		advice:  "Add a column that has amount and fee together, and name it with --amount",
		unless:  "the account should not pay the fees, or if you import them separately",
	}}
}
