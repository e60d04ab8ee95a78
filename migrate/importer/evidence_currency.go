package importer

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/ballastdb/ballast/migrate/cells"
)

var (
	currencyWords = cells.SetOf(`currency, ccy, curr, cur, währung, waehrung, buchungswährung, kontowährung, valuta, devise, monnaie,
		moneda, divisa, moeda, munt, waluta, měna, mena`)
	// assetWords and unitWords name columns that may have a currency or something else, such as a
	// laptop or an API token.
	assetWords = cells.SetOf("asset, coin")
	unitWords  = cells.SetOf("token, symbol, unit")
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
	found   []evidence // in the header or above it
	column  int        // the likeliest column of currencies; -1: none
	columns []*currencyColumn
	first   string // the first currency that fitted. A ledger in $ takes USD or MXN, but not both.
	beside  tally  // the rows with another currency beside their amount
}

// currencyColumn is what a column says about the currency of the rows.
type currencyColumn struct {
	position   int
	isCurrency func(text string) bool
	hasOurs    bool     // a row is in the ledger's currency, so all other values are currencies too
	hasForeign bool     // a row is in another currency
	others     tally    // the rows that do not name the ledger's currency
	values     []string // the first few of their values
}

// maxCurrencyNames limits how many currencies a message lists.
const maxCurrencyNames = 30

func newCurrencyDetector(r *reading) *currencyDetector {
	d := &currencyDetector{reading: r, column: -1}
	d.examineUnits()
	if r.currency >= 0 || d.examineAmountNames() { // parseRest checks the column of --currency
		return d
	}
	amount := max(d.amount, d.credit, d.debit)
	d.column = d.findColumn(currencyOrAssetWord, amount)
	certain := d.findColumn(currencyWords.Has, amount)
	d.examine(certain, func(string) bool { return true })
	if d.column != certain {
		d.examine(d.column, isTicker)
	}
	if certain >= 0 {
		return d
	}
	for _, word := range slices.Sorted(maps.Keys(unitWords)) {
		d.examine(d.findColumn(func(w string) bool { return w == word }, amount), isCommonCurrency)
	}
	if line, code := d.titleOtherThan(d.asset); code != "" && !d.isOfPrices(code) {
		d.found = append(d.found, d.contradiction(fmt.Sprintf("line %d says that the currency is %s", line, code)))
	}
	return d
}

func (d *currencyDetector) examine(column int, isCurrency func(string) bool) {
	if column >= 0 {
		d.columns = append(d.columns, &currencyColumn{position: column, isCurrency: isCurrency})
	}
}

func currencyOrAssetWord(word string) bool { return currencyWords.Has(word) || assetWords.Has(word) }

// isTicker reports whether a text is a currency, or looks like the code of one, as PEPE does.
func isTicker(text string) bool {
	return isCommonCurrency(text) || cells.Currency(text) != "" || !strings.ContainsFunc(text, func(r rune) bool { return r < 'A' || r > 'Z' })
}

// isCommonCurrency reports whether a text is almost certainly a currency, unlike KGS or 840.
func isCommonCurrency(text string) bool {
	code := cells.NamedCurrency(text)
	isName := code != "" && cells.Currency(text) == "" && strings.ContainsFunc(text, unicode.IsLetter)
	return isName || commonCurrencies.Has(strings.ToLower(text)) || cells.IsCoin(code)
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

// examineUnits finds amounts whose column names another unit than they are read in.
func (d *currencyDetector) examineUnits() {
	if cells.Currency(d.asset) == "" {
		return
	}
	read := cells.UnitOf(d.Decimals(d.scale))
	for _, column := range []int{d.amount, d.credit, d.debit} {
		name := cell(d.table.Header(), column)
		word := minorUnitIn(name)
		named := cells.UnitOf(decimalsOf(word, cells.LikelyUnit(d.scale, d.asset).Decimals()))
		isLedgersMinor := word == "minor" && read.Decimals() == d.scale
		countsWholeUnits := d.scale == 0 && d.Unit == ""
		if word == "" || read == named || isLedgersMinor || countsWholeUnits {
			continue
		}
		d.found = append(d.found, evidence{
			topic:   aboutCurrency,
			finding: fmt.Sprintf("the name of column %q says %s, but 100 is read as %s %s", name, word, read.ToWhole("100"), d.asset),
			advice:  "Give --unit " + string(named),
			unless:  "that is right",
		})
		return
	}
}

// decimalsOf returns the decimal places of one of minorUnits. minor has those of the word "minor".
func decimalsOf(word string, minor uint32) uint32 {
	switch word {
	case "minor":
		return minor
	case "micros":
		return 6
	}
	return 2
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
		code := cells.NamedCurrency(word)
		bracketed := strings.Contains(name, "("+code+")") || strings.Contains(name, "["+code+"]")
		if code != "" && (isCommonCurrency(word) || bracketed || strings.HasSuffix(word, "$")) {
			found = append(found, code)
		}
	}
	return found
}

// findColumn returns the column with the currency of a column of numbers; -1 if there is none.
// "Settlement currency" belongs to "Settlement amount" only. Among equally good names, the nearest
// wins.
func (d *currencyDetector) findColumn(isKeyword func(string) bool, amount int, otherNames ...string) int {
	header := d.table.Header()
	amountWords := append(cells.Words(header[amount]), otherNames...)
	isForeign := func(column int) bool { return slices.ContainsFunc(cells.Words(cell(header, column)), foreignWords.Has) }
	best, bestScore := -1, 0
	for position, name := range header {
		words := cells.Words(name)
		if position == d.priceCurrency || !slices.ContainsFunc(words, isKeyword) {
			continue
		}
		qualifiers := slices.DeleteFunc(words, func(word string) bool {
			return isKeyword(word) || currencyOrAssetWord(word) || neutralWords.Has(word)
		})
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
		if len(words) < 2 || !currencyOrAssetWord(words[0]) {
			continue
		}
		named := strings.Join(words[1:], " ")
		label, value, _ := strings.Cut(text, ":")
		isLabelled := value != "" && currencyWords.Has(words[0]) && len(slices.DeleteFunc(cells.Words(label), neutralWords.Has)) == 1
		fits := func(text string) bool { return namesAsset(text, currency) }
		switch code := cells.NamedCurrency(named); {
		case fits(named):
		case code != "":
			return title.Line, code
		case isLabelled && !slices.ContainsFunc(words[1:], fits), value != "" && isTicker(strings.TrimSpace(value)):
			return title.Line, strings.ToUpper(named)
		}
	}
	return 0, ""
}

// isOurs reports whether a row's currency is the ledger's, and the same as in earlier rows.
func (d *currencyDetector) isOurs(currency string) bool {
	if currency == d.first {
		return true
	}
	if !d.fits(currency) {
		return false
	}
	if cells.NamedCurrency(currency) == "" || cells.IsShared(currency) {
		return true
	}
	if d.first == "" {
		d.first = strings.Clone(currency)
	}
	return cells.SameAsset(currency, d.first)
}

func (d *currencyDetector) see(row []string, parsed *row) {
	if parsed.writtenIn != "" && !d.isOurs(parsed.writtenIn) {
		d.beside.add(parsed, parsed.writtenIn)
	}
	for _, c := range d.columns {
		switch text := cell(row, c.position); {
		case cells.EmptyAmount(text), d.isOfPrices(text):
		case d.isOurs(text):
			c.hasOurs = true
		default:
			c.others.add(parsed, text)
			c.hasForeign = c.hasForeign || c.isCurrency(text)
			if len(c.values) < maxCurrencyNames && !slices.Contains(c.values, text) {
				c.values = append(c.values, strings.Clone(text))
			}
		}
	}
}

func (d *currencyDetector) evidence() []evidence {
	if d.beside.rows > 0 {
		found := d.contradiction(fmt.Sprintf("the amount says %s on %s", d.beside.text, d.beside.where()))
		if d.first != "" {
			found.unless = ""
		}
		d.found = append(d.found, found)
	}
	for _, c := range d.columns {
		if c.hasForeign || c.hasOurs && c.others.rows > 0 {
			d.found = append(d.found, d.evidenceOf(c))
		}
	}
	return d.found
}

// evidenceOf does not advise --accept for a column with several currencies, because at most one of
// them is the ledger's.
func (d *currencyDetector) evidenceOf(c *currencyColumn) evidence {
	name := d.table.Header()[c.position]
	var quoted []string
	for _, value := range c.values {
		quoted = append(quoted, fmt.Sprintf("%.40q", value))
	}
	found := d.contradiction(fmt.Sprintf("column %q says %s on %s", name, strings.Join(quoted, ", "), c.others.where()))
	if c.hasOurs || slices.ContainsFunc(c.values, func(value string) bool { return !cells.SameAsset(value, c.values[0]) }) {
		found.unless = ""
		found.advice = "Leave such rows out with --leave-out " + shellQuoted(name+"="+strings.Join(c.values, ",")) +
			", and import them into a ledger of their currency"
	}
	if d.price >= 0 && d.priceCurrency < 0 {
		found.advice += ". If it is the currency of the prices, give --price-currency " + shellQuoted(name)
	}
	return found
}
