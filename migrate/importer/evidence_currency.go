package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
)

var (
	currencyWords = cells.SetOf(`currency, ccy, curr, cur, asset, währung, waehrung, buchungswährung, kontowährung, valuta, devise, monnaie,
		moneda, divisa, moeda, munt, waluta, měna, mena`)
	// neutralWords may stand in the name of a currency column without tying it to one of the
	// amounts.
	neutralWords = cells.SetOf("code, iso, of, the, transaction, txn, account, booking, payment, billing")
	// foreignWords mark an amount in another currency that a file gives for information.
	foreignWords = cells.SetOf("original, foreign, local, fx, originalbetrag, ursprungsbetrag, fremdwährung, fremdwährungsbetrag")
	// commonCurrencies count as currencies anywhere in a name. Other codes count only in brackets,
	// because many are words too, as in "Top-up" and "All charges".
	commonCurrencies = cells.SetOf(`usd, eur, gbp, jpy, chf, cad, aud, nzd, cny, hkd, sgd, inr, krw, sek, nok, dkk, isk, pln, czk, huf, ron,
		bgn, uah, rub, ils, aed, sar, zar, ngn, brl, mxn, clp, idr, myr, thb, vnd, twd, btc, eth, usdt, usdc, €, $, £, ¥, ₹`)
	// minorUnits in the name of an amount's column say that 2500 is 25.00.
	minorUnits = cells.SetOf("cents, cent, pence, minor, micros")
)

// currencyDetector finds a currency other than the ledger's: in the name of an amount's column, in
// a column of currencies, or in a line above the header. The first of these that exists decides, so
// "Amount (EUR)" beside the currency in which a card was used is no evidence. It also finds a
// currency beside an amount, if the ledger's asset is too unusual to make that row a bad one.
type currencyDetector struct {
	*reading
	found  []evidence // in the header or above it
	column int        // -1: no column is examined
	others tally      // the rows in another currency
	names  []string   // the first few of those currencies, quoted
	ours   int        // the number of rows in the ledger's currency
	beside tally      // the rows with another currency beside their amount
}

// maxCurrencyNames limits how many currencies a message lists.
const maxCurrencyNames = 8

func newCurrencyDetector(r *reading) *currencyDetector {
	d := &currencyDetector{reading: r, column: -1}
	d.examineUnits()
	if r.currency >= 0 || d.examineAmountNames() { // parseRest checks the column of --currency
		return d
	}
	d.column = d.findColumn(max(d.amount, d.credit, d.debit))
	if line, code := d.titleOtherThan(d.asset); code != "" && d.column < 0 && !d.isOfPrices(code) {
		d.found = append(d.found, d.contradiction(fmt.Sprintf("line %d says that the currency is %s", line, code)))
	}
	return d
}

func (d *currencyDetector) fits(currency string) bool { return namesAsset(currency, d.asset) }

// isOfPrices reports whether a currency in the file is that of the prices in a ledger of credits.
func (d *currencyDetector) isOfPrices(currency string) bool {
	return d.price >= 0 && cells.SameAsset(currency, d.PriceCurrencyIs) && cells.Currency(d.asset) == ""
}

// namesAsset reports whether a text names an asset, or the currency in an asset such as usd_credit.
func namesAsset(text, asset string) bool {
	isNamed := func(word string) bool { return commonCurrencies.Has(word) && cells.SameAsset(text, word) }
	return cells.SameAsset(text, asset) || slices.ContainsFunc(cells.Words(asset), isNamed)
}

func (d *currencyDetector) contradiction(finding string) evidence {
	return evidence{
		topic:   aboutCurrency,
		finding: fmt.Sprintf("%s, but the ledger counts %s", finding, d.asset),
		advice:  "Import the amounts into a ledger of their currency",
		unless:  "they are in " + d.asset,
	}
}

// examineUnits finds amounts in minor units, which a ledger with decimals would read as whole ones.
func (d *currencyDetector) examineUnits() {
	for _, column := range []int{d.amount, d.credit, d.debit} {
		name := cell(d.table.Header(), column)
		if unit := minorUnitIn(name); unit != "" && d.scale > 0 && cells.Currency(d.asset) != "" {
			d.found = append(d.found, evidence{
				topic:   aboutCurrency,
				finding: fmt.Sprintf("the name of column %q says %s, but 100 is read as 100 %s", name, unit, d.asset),
				advice:  "Convert the amounts to " + d.asset,
				unless:  "they are in " + d.asset,
			})
			return
		}
	}
}

// minorUnitIn returns the word for minor units in the name of a column, or "".
func minorUnitIn(name string) string {
	words := cells.Words(name)
	return cell(words, slices.IndexFunc(words, minorUnits.Has))
}

// examineAmountNames reports whether the name of an amount's column has a currency or the
// ledger's asset.
func (d *currencyDetector) examineAmountNames() (named bool) {
	for _, column := range []int{d.amount, d.credit, d.debit} {
		name := cell(d.table.Header(), column)
		currencies := currenciesIn(name)
		named = named || len(currencies) > 0 || column == d.amount && slices.Contains(cells.Words(name), strings.ToLower(d.asset))
		if len(currencies) > 0 && !slices.ContainsFunc(currencies, d.fits) && len(d.found) == 0 {
			d.found = append(d.found, d.contradiction(fmt.Sprintf("the name of column %q says %s", name, currencies[0])))
		}
	}
	return named
}

// currenciesIn returns the currencies in the name of a column.
func currenciesIn(name string) (found []string) {
	for _, word := range cells.Words(name) {
		code := cells.Currency(word)
		bracketed := strings.Contains(name, "("+code+")") || strings.Contains(name, "["+code+"]")
		if code != "" && (commonCurrencies.Has(word) || bracketed || strings.HasSuffix(word, "$")) {
			found = append(found, code)
		}
	}
	return found
}

// findColumn returns the column with the currency of a column of numbers; -1 if there is none.
// "Settlement currency" belongs to "Settlement amount" only. Among equally good names, the nearest
// wins.
func (d *currencyDetector) findColumn(amount int, otherNames ...string) int {
	header := d.table.Header()
	amountWords := append(cells.Words(header[amount]), otherNames...)
	isForeign := func(column int) bool { return slices.ContainsFunc(cells.Words(cell(header, column)), foreignWords.Has) }
	best, bestScore := -1, 0
	for position, name := range header {
		words := cells.Words(name)
		if position == d.priceCurrency || !slices.ContainsFunc(words, currencyWords.Has) {
			continue
		}
		qualifiers := slices.DeleteFunc(words, func(word string) bool { return currencyWords.Has(word) || neutralWords.Has(word) })
		ofAnotherAmount := slices.ContainsFunc(qualifiers, func(word string) bool { return !slices.Contains(amountWords, word) })
		followsForeign := len(qualifiers) == 0 && position-1 != amount && isForeign(position-1)
		if ofAnotherAmount || followsForeign || d.holdsDates(position) {
			continue
		}
		distance := max(2*(position-amount)-1, 2*(amount-position)) // the column after is nearer than the one before
		if score := (len(qualifiers)+1)*2*len(header) - distance; score > bestScore {
			best, bestScore = position, score
		}
	}
	return best
}

// holdsDates reports whether a column is the value date of a German bank. It is named Valuta, which
// is the currency in other languages.
func (d *currencyDetector) holdsDates(column int) bool {
	header := d.table.Header()
	german := func(name string) bool { return strings.HasPrefix(phrase(name), "buchung") || phrase(name) == "betrag" }
	return phrase(header[column]) == "valuta" && slices.ContainsFunc(header, german)
}

// titleOtherThan looks above the header for a line such as "Currency: USD" that names another one.
func (d *currencyDetector) titleOtherThan(currency string) (line int, code string) {
	for _, title := range d.table.Titles() {
		text := strings.Join(title.Cells, " ")
		words := slices.DeleteFunc(cells.Words(text), neutralWords.Has)
		if len(words) != 2 || !currencyWords.Has(words[0]) {
			continue
		}
		named := cells.Currency(words[1])
		if named == "" && strings.Contains(text, ":") { // unlike "Asset report"
			named = strings.ToUpper(words[1])
		}
		if named != "" && !namesAsset(named, currency) {
			return title.Line, named
		}
	}
	return 0, ""
}

func (d *currencyDetector) see(row []string, parsed *row) {
	if parsed.writtenIn != "" && !d.fits(parsed.writtenIn) {
		d.beside.add(parsed, parsed.writtenIn)
	}
	switch text := optionalCell(row, d.column); {
	case text == "", d.isOfPrices(text):
	case d.fits(text):
		d.ours++
	default:
		d.others.add(parsed, text)
		if name := fmt.Sprintf("%.40q", text); len(d.names) < maxCurrencyNames && !slices.Contains(d.names, name) {
			d.names = append(d.names, name)
		}
	}
}

func (d *currencyDetector) evidence() []evidence {
	if d.beside.rows > 0 {
		d.found = append(d.found, d.contradiction(fmt.Sprintf("the amount says %s on %s", d.beside.text, d.beside.where())))
	}
	if d.others.rows == 0 {
		return d.found
	}
	name := d.table.Header()[d.column]
	found := d.contradiction(fmt.Sprintf("column %q says %s on %s", name, strings.Join(d.names, ", "), d.others.where()))
	if d.ours > 0 {
		found.advice = "Leave such rows out with --leave-out " + shellQuoted(name+"="+d.others.text) +
			", and import them into a ledger of their currency"
	}
	if d.price >= 0 && d.priceCurrency < 0 {
		found.advice += ". If it is the currency of the prices, give --price-currency " + shellQuoted(name)
	}
	return append(d.found, found)
}
