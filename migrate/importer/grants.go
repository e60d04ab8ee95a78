package importer

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// grantTerms make a credit a grant.
type grantTerms struct {
	isGrant  bool
	free     bool
	priority int64
	expires  int64 // Unix nanoseconds; 0: never
	// price is in minor units of currency, or of the ledger if that is empty. 0: none.
	price    int64
	currency string
	// only has the numbers of the codes that it pays for, with commas between them. Empty: all.
	only   string
	starts int64 // Unix nanoseconds; 0: at once
}

var (
	saysNever = cells.SetOf("never, none, unlimited, infinity, nie, unbegrenzt")
	saysFree  = cells.SetOf("yes, y, true, t, 1, x, free, promotional, ja, wahr")
	saysPaid  = cells.SetOf("no, n, false, f, 0, paid, nein, falsch")
)

// readsGrants reports whether rows can become grants.
func (m Mapping) readsGrants() bool {
	return m.Expires != "" || m.Free != "" || m.Priority != "" || m.Price != "" || m.Only != "" || m.Starts != "" || m.readsPlans()
}

// parseGrant makes a row a grant if it has any of a grant's terms. A row that only says "paid"
// stays a plain credit, because a spreadsheet writes that in place of an empty cell.
func (r *reading) parseGrant(row []string, out *row) (err error) {
	end := optionalCell(row, r.expires)
	start := optionalCell(row, r.starts)
	only := optionalCell(row, r.only)
	free := cells.Whole(strings.ToLower(optionalCell(row, r.free)))
	priority := cells.Whole(optionalCell(row, r.priority))
	if free != "" && !saysFree.Has(free) && !saysPaid.Has(free) {
		return fmt.Errorf("free %.40q: this cell says whether the credit is free, so it must be yes or no", free)
	}
	price, currency, err := r.parsePrice(row, saysFree.Has(free))
	if err != nil {
		return err
	}
	if end+start+only+priority == "" && price == 0 && !saysFree.Has(free) {
		return nil
	}
	if !out.credit {
		return errors.New("the row has the terms of a grant, such as an expiry or a price, but it is a debit: leave those cells empty")
	}
	if limits.IsReservedGrantID(out.id) {
		return fmt.Errorf("id %q: a grant's id cannot be a UUID of version 8 (use --id-prefix to add a prefix to each id)", out.id)
	}
	out.grantTerms = grantTerms{isGrant: true, free: saysFree.Has(free), priority: limits.DefaultPriority, price: price, currency: currency}
	if priority != "" {
		if out.priority, err = strconv.ParseInt(priority, 10, 64); err != nil || out.priority < 0 || out.priority > limits.MaxPriority {
			return fmt.Errorf("priority %.40q: it must be a whole number from 0 to %d", priority, limits.MaxPriority)
		}
	}
	if out.only, err = r.codes.readOnly(only); err != nil {
		return err
	}
	if out.starts, err = r.parseInstant(start); err != nil {
		return fmt.Errorf("start %.80q: %w", start, err)
	}
	if saysNever.Has(strings.ToLower(end)) || cells.EndOfTime(end) {
		return nil
	}
	if out.expires, err = r.parseInstant(end); err != nil {
		return fmt.Errorf("end %.80q: %w (write \"never\" for a grant without an end)", end, err)
	}
	if out.expires != 0 && out.expires <= out.starts {
		return fmt.Errorf("end %.80q: a grant's end must be after its start", end)
	}
	return nil
}

// parseInstant returns a cell's time in Unix nanoseconds, or 0 if it is empty.
func (r *reading) parseInstant(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	at, err := r.dates.ReadNamed(text, r.order, r.zone)
	if err == nil && at.UnixNano() <= 0 {
		err = errors.New("it must be after 1970")
	}
	return at.UnixNano(), err
}

func (r *row) createGrant() *ballastv1.CreateGrant {
	g := &ballastv1.CreateGrant{
		Account: r.account, Amount: r.units, ExpiresAt: r.expires, Free: r.free,
		Priority: new(uint32(r.priority)), StartsAt: r.starts,
	}
	if r.only != "" {
		g.Only = strings.Split(r.only, ",")
	}
	if r.price != 0 {
		g.Price, g.Currency = new(r.price), r.currency
	}
	return g
}

// kind returns credit, debit, grant or plan.
func (r *row) kind() string {
	if r.isPlan() {
		return "plan"
	}
	if r.isGrant {
		return "grant"
	}
	return kindName(r.credit)
}

const instantInWords = "2 January 2006, 15:04:05 MST"

// inWords describes the terms as they were understood; empty if there are none.
func (g grantTerms) inWords(zone *time.Location, scale uint32) string {
	if !g.isGrant {
		return ""
	}
	text := " as a paid grant"
	if g.free {
		text = " as a free grant"
	}
	if g.price != 0 {
		text += " for " + activity.Plain.Money(g.price, g.currency, scale)
	}
	if g.priority != limits.DefaultPriority {
		text += fmt.Sprintf(" of priority %d", g.priority)
	}
	if g.only != "" {
		text += " only for the codes " + g.only
	}
	instant := func(at int64) string { return inWords(time.Unix(0, at).In(zone)) }
	if g.starts != 0 {
		text += " from " + instant(g.starts)
	}
	if g.expires == 0 {
		return text + " without an end"
	}
	return text + " until " + instant(g.expires)
}

// checkGrants warns of grants and of periods of plans that have ended.
func (r *run) checkGrants() error {
	one, many := "grant", "grants"
	if r.readsPlans() {
		one, many = "period", "periods"
	} else if r.plan.summary.Grants == 0 {
		return nil
	}
	var ended tally
	err := r.plan.spool.each(false, func(next *row) error {
		if next.expires != 0 && next.expires <= r.logTime {
			ended.add(next, "")
		}
		return nil
	})
	if ended.rows > 0 {
		r.plan.summary.warn("the end of %s has passed (%s); such a row is refused, unless it was imported before",
			render.Count(ended.rows, one, many), ended.where())
	}
	return err
}

var (
	// A column has the end of a credit if its name has one of endWords, and only endNameWords. So
	// "Valid until" does, and "Card expiry" does not.
	endWords     = cells.SetOf("expires, expire, expiry, expiration, valid, gültig, ablaufdatum, verfallsdatum")
	endNameWords = cells.SetOf("at, on, until, to, through, bis, date, time, utc, credit, credits, grant")
	startNames   = cells.SetOf(`starts, starts at, starts on, valid from, valid since, active from, usable from, available from,
		effective from, not before, activation date, activates at, gültig ab, gültig von`)
	// These words may stand beside "price" and "rollover" in a file of plans.
	planTermWords = cells.SetOf("plan, subscription, unit, per, period, month, monthly, amount, max, cap, limit")
	// Without its intervalNameWords, a column about the length of a period has one of these names.
	intervalNames      = cells.SetOf("interval, period, every, cycle, frequency")
	intervalCountNames = cells.SetOf("interval count, interval length, intervals, period count, interval, period, frequency")
	intervalNameWords  = cells.SetOf("plan, price, billing, recurring, subscription, unit")
)

// namesTerm reports whether a column's name is a term, apart from a unit or a currency. So
// "price_cents" and "Price (USD)" name the price, and "price_id" does not.
func (r *reading) namesTerm(name, term string) bool {
	currencies := currenciesIn(name)
	words := slices.DeleteFunc(cells.Words(name), func(word string) bool {
		return word == "in" || word == "units" || minorUnits.Has(word) || slices.Contains(currencies, cells.NamedCurrency(word)) ||
			r.readsPlans() && planTermWords.Has(word)
	})
	return slices.Equal(words, []string{term})
}

// termsDetector finds columns that the mapping does not use, and that give credits the terms of
// grants. Without them, credit that should end would stay for ever.
type termsDetector struct {
	*reading
	columns []termsColumn
}

type termsColumn struct {
	position int
	flag     string
	// counts reports whether a cell would make a difference.
	counts func(text string, parsed *row) bool
	tally
}

func newTermsDetector(r *reading) *termsDetector {
	d := &termsDetector{reading: r}
	isDate := func(text string) bool {
		_, dayFirst := r.dates.ReadNamed(text, cells.DayFirst, r.zone)
		_, monthFirst := r.dates.ReadNamed(text, cells.MonthFirst, r.zone)
		return dayFirst == nil || monthFirst == nil
	}
	isFuture := func(text string) bool { // a start that has passed makes no difference
		dayFirst, dayErr := r.dates.ReadNamed(text, cells.DayFirst, r.zone)
		monthFirst, monthErr := r.dates.ReadNamed(text, cells.MonthFirst, r.zone)
		return dayErr == nil && dayFirst.After(r.now) || monthErr == nil && monthFirst.After(r.now)
	}
	always := func(string) bool { return true }
	add := func(position int, flag string, counts func(text string) bool) {
		d.columns = append(d.columns, termsColumn{position: position, flag: flag, counts: func(text string, _ *row) bool { return counts(text) }})
	}
	for position, header := range r.table.Header() {
		words := cells.Words(header)
		others := slices.DeleteFunc(slices.Clone(words), endWords.Has)
		switch name := strings.Join(words, " "); {
		case slices.Contains(r.inUse, position):
		case r.expires < 0 && len(others) < len(words) && (len(others) == 0 || endNameWords.HasAll(others)):
			add(position, "--expires", isDate)
		case r.starts < 0 && startNames.Has(name):
			add(position, "--starts", isFuture)
		case r.only < 0 && name == "only":
			add(position, "--only", always)
		case !r.readsGrants():
		case r.free < 0 && (name == "free" || name == "is free"):
			add(position, "--free", saysFree.Has)
		case r.priority < 0 && name == "priority":
			add(position, "--priority", always)
		case r.readsPlans() && r.plans.rollover < 0 && r.namesTerm(header, "rollover"):
			add(position, "--rollover", hasAmount)
		case r.price < 0 && r.namesTerm(header, "price"):
			add(position, "--price", always)
		case r.readsPlans():
			d.addInterval(position, strings.Join(slices.DeleteFunc(cells.PlanWords(header), intervalNameWords.Has), " "))
		}
	}
	return d
}

// addInterval examines a column if its name says that it has the length of a plan's periods, or
// their number of intervals. Some names are used for both.
func (d *termsDetector) addInterval(position int, name string) {
	if intervalNames.Has(name) && d.plans.every < 0 {
		d.columns = append(d.columns, termsColumn{position: position, flag: "--every", counts: func(text string, _ *row) bool {
			return opinfo.CheckEvery(periodIn(text)) == nil && periodIn(text) != periodIn(d.EveryIs)
		}})
	}
	if intervalCountNames.Has(name) && d.plans.everyCount < 0 {
		d.columns = append(d.columns, termsColumn{position: position, flag: "--every-count", counts: func(text string, parsed *row) bool {
			count, err := strconv.ParseInt(cells.Whole(text), 10, 16)
			return err == nil && count > 1 && strings.TrimRightFunc(parsed.every, unicode.IsLetter) != strconv.FormatInt(count, 10)
		}})
	}
}

func (d *termsDetector) see(row []string, parsed *row) {
	for i := range d.columns {
		column := &d.columns[i]
		if text := optionalCell(row, column.position); parsed.credit && text != "" && column.counts(strings.ToLower(text), parsed) {
			column.add(parsed, text)
		}
	}
}

func (d *termsDetector) advice(flag, column string) string {
	switch {
	case !d.readsPlans():
		return fmt.Sprintf("If such credits are grants with these terms, give %s %s", flag, shellQuoted(column))
	case flag == "--expires":
		return "If such plans end with their present period, give --last-period " + shellQuoted(column+"="+anyDate)
	case flag == "--starts":
		return "Set a plan that has not begun with ballast allowance set --from, and remove its row"
	}
	return fmt.Sprintf("If the plans have this term, give %s %s", flag, shellQuoted(column))
}

func (d *termsDetector) evidence() (found []evidence) {
	for _, column := range d.columns {
		if name := d.table.Header()[column.position]; column.rows > 0 {
			found = append(found, evidence{
				topic:   aboutTerms,
				finding: fmt.Sprintf("column %q says %.40q on %s, but is not read", name, column.text, column.where()),
				advice:  d.advice(column.flag, name),
				unless:  "the column means something else",
			})
		}
	}
	return found
}
