// Package redisbook reads the balances that programs keep in Redis. It reads a running server in
// small pages, or its dump.
package redisbook

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"iter"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/doors/redis/decimals"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/importer"
	"github.com/ballastdb/ballast/migrate/reconcile"
)

// Book has the balances of one Redis, each once. While it is read, each account takes about 50
// bytes of memory.
type Book struct {
	// Server or Dump is the source. Dump is the name of a file.
	Server *Server
	Dump   string
	// Database is the database in the dump. For a server, it is part of the address.
	Database int
	// Rules say which keys have balances, and of which accounts.
	Rules keys.Rules
	// Exclude takes keys out of the rules.
	Exclude Exclusions
	// Unit is the unit of the numbers, and Size its size if it is Named.
	Unit Unit
	Size cells.Unit
	// Scale and Asset are the ledger's.
	Scale uint32
	Asset string
	// Round rounds balances that have more decimals than the ledger, as floating-point arithmetic
	// leaves them.
	Round bool
	// StopAtDoubt makes a doubt about the unit an error. Without it, such a doubt is a warning.
	StopAtDoubt bool

	findings
}

// findings describe the last reading.
type findings struct {
	form           string
	warnings       []string
	shared         []string
	expiring       int // keys
	firstExpiring  string
	inHashes       bool // a balance is a field
	found          int  // balances
	withoutBalance int  // keys without a balance
	firstWithout   string
	rounded        int
	suspects       suspects
	strays         examples
	// decimal are the balances whose decimals show major units, and whole the others, except 0.
	// hasPoint counts any decimal point, even that of 0.0.
	whole, decimal numbers
	hasPoint       bool
	minorUnits     cells.UnitCheck
}

// numbers counts balances, and keeps the first.
type numbers struct {
	count       int
	text, place string
}

func (n *numbers) add(text, place string) {
	n.count++
	if n.count == 1 {
		n.text, n.place = text, place
	}
}

// Unit is the unit of numbers without a decimal point.
type Unit int

// Units.
const (
	// Undecided: if enough balances have decimals, all are Major. Otherwise reading ends
	// with an *importer.UsageError.
	Undecided Unit = iota
	// Minor: 1250 is 12.50.
	Minor
	// Major: 1250 is 1250.00.
	Major
	// ByRule: Major if the rule says "as decimals", otherwise Minor.
	ByRule
	// Named: Book.Size says what 1 is.
	Named
)

// SetLedger says for which ledger the balances are. A named unit may turn out to be its minor or
// its major unit.
func (b *Book) SetLedger(scale uint32, asset string) {
	b.Scale, b.Asset = scale, asset
	switch {
	case b.Unit != Named:
	case b.Size.Decimals() == 0:
		b.Unit = Major
	case b.Size.Decimals() == scale:
		b.Unit = Minor
	}
}

// value is a balance as Redis stores it.
type value struct {
	key, field string
	text       string
	problem    string // why there is no balance
}

// maxValue limits how many bytes of a string are read. A longer one is not an amount.
const maxValue = 64

// Name returns where the balances are, without any secret.
func (b *Book) Name() string {
	if b.Server != nil {
		return b.Server.String()
	}
	return b.Dump
}

// Form implements importer.Balances.
func (b *Book) Form() string {
	text := fmt.Sprintf("%s, %s", b.form, render.Count(b.found, "balance", "balances"))
	if b.withoutBalance > 0 {
		text += fmt.Sprintf("; %s without a balance, such as %.80q", render.Count(b.withoutBalance, "key", "keys"), b.firstWithout)
	}
	if b.rounded > 0 {
		text += fmt.Sprintf("; %d rounded", b.rounded)
	}
	return text
}

// Warnings implements importer.Balances.
func (b *Book) Warnings() []string {
	warnings := b.BalanceWarnings()
	if b.strays.count > 0 {
		warnings = append(warnings, fmt.Sprintf("Redis has %s, such as %.200q: %s",
			render.Count(b.strays.count, "stray key", "stray keys"), b.strays.first[0], strayProblem))
	}
	return warnings
}

// BalanceWarnings is Warnings for a caller that reports stray keys by itself.
func (b *Book) BalanceWarnings() []string {
	warnings := slices.Clone(b.warnings)
	if b.found == 0 {
		warnings = append(warnings, "no key has a balance. Check the pattern and the database, and that this Redis has not lost its data")
	}
	if b.expiring > 0 {
		warnings = append(warnings, fmt.Sprintf("%s in Redis, such as %q. A balance in Ballast never expires; a grant does",
			render.Count(b.expiring, "key expires", "keys expire"), b.firstExpiring))
	}
	if warning := b.suspects.warning(); warning != "" {
		warnings = append(warnings, warning)
	}
	return warnings
}

func (f *findings) warn(text string) {
	if !slices.Contains(f.warnings, text) {
		f.warnings = append(f.warnings, text)
	}
}

func (f *findings) noteWithoutBalance(key string) {
	if f.withoutBalance == 0 {
		f.firstWithout = key
	}
	f.withoutBalance++
}

func (f *findings) noteExpiry(key string) {
	if f.expiring == 0 {
		f.firstExpiring = key
	}
	f.expiring++
}

// Sequence implements reconcile.Theirs.
func (b *Book) Sequence() uint64 { return 0 }

// errStopped means that the caller wants no more rows.
var errStopped = errors.New("enough")

// Rows implements reconcile.Theirs.
func (b *Book) Rows(ctx context.Context) iter.Seq2[reconcile.Row, error] {
	return func(yield func(reconcile.Row, error) bool) {
		b.findings = findings{}
		seen := newSeen()
		take := func(v value) error {
			row, again := b.row(v, seen)
			if again {
				return nil
			}
			place := strings.TrimSuffix(v.key+" "+v.field, " ")
			if row.Stray {
				b.strays.add(1, place)
			} else {
				b.found++
				b.suspects.see(row.Account, place)
				b.inHashes = b.inHashes || v.field != ""
			}
			if !yield(row, nil) {
				return errStopped
			}
			return nil
		}
		read := func(ctx context.Context, take func(value) error) error { return b.readDump(ctx, take, func(string) {}) }
		if b.Server != nil {
			read = b.readServer
		}
		err := read(ctx, take)
		if err == nil {
			err = b.checkUnit()
		}
		if err != nil && !errors.Is(err, errStopped) {
			yield(reconcile.Row{}, err)
		}
	}
}

// row finds the account of a value and parses the number. again means that SCAN returned the key
// before.
func (b *Book) row(v value, seen *seen) (row reconcile.Row, again bool) {
	if b.isStray(v.key) {
		return b.strayRow(v), seen.note(v.key, v.key) == samePlace
	}
	row.Place = "key " + v.key
	name, _ := b.Rules.Account(v.key)
	if v.field != "" {
		row.Place += ", field " + v.field
		name, _ = b.Rules.Field(v.key, v.field)
	}
	row.Account = name.Account
	switch seen.note(row.Account, row.Place) {
	case samePlace:
		return row, true
	case otherPlace:
		row.Problem = fmt.Sprintf("another key names account %q, too", row.Account)
		return row, false
	}
	row.Balance, row.Problem = v.text, v.problem
	if row.Problem == "" {
		row.Balance, row.Problem = b.decimals(v.text, row.Place, b.isMinor(name.Decimals))
	}
	if isStrayAccount(row.Account) {
		row.Stray, row.Problem = true, strayProblem
	}
	return row, false
}

func (b *Book) isMinor(asDecimals bool) bool {
	return b.Unit == Minor || b.Unit == ByRule && !asDecimals
}

// decimals converts a number to a decimal of the ledger.
func (b *Book) decimals(text, place string, minor bool) (decimal, problem string) {
	switch {
	case minor:
		return b.ofMinorUnits(text)
	case b.Unit == Named:
		return b.ofNamedUnit(text)
	}
	// Programs store doubles as their clients print them, such as 19.989999999999998 or 1.5e-05.
	units, err := decimals.Parse(text, b.Scale)
	if err != nil && !errors.Is(err, amount.ErrTooManyDecimals) {
		return text, "" // the caller reports it, as it does for files
	}
	isTiny := strings.Contains(strings.ToLower(text), "e-")
	b.hasPoint = b.hasPoint || isTiny || strings.Contains(text, ".")
	switch {
	case err == nil && units == 0: // it is the same in both units
	case isTiny, cells.ShowsMajorUnits(text, b.Scale, b.Asset):
		b.decimal.add(text, place)
	default:
		b.whole.add(text, place)
	}
	if _, err := amount.Parse(text, b.Scale); err == nil {
		return text, ""
	}
	switch {
	case err == nil:
		return amount.Format(units, b.Scale), ""
	case !b.Round:
		return "", err.Error() + "; --round rounds it"
	}
	return b.round(text, b.Scale), ""
}

// ofMinorUnits converts a number of minor units. Under a rule it rounds nothing, because a fraction
// more likely means that the rule lacks "as decimals".
func (b *Book) ofMinorUnits(text string) (decimal, problem string) {
	units, err := decimals.Parse(text, 0)
	if errors.Is(err, amount.ErrTooManyDecimals) && b.Unit == Minor {
		if !b.Round {
			return "", fmt.Sprintf("%.40q is not a whole number of minor units; --round rounds it", text)
		}
		units, err = amount.Parse(b.round(text, 0), 0)
	}
	if err != nil {
		return "", err.Error() + ", of minor units; if it is in major units, end its rule with \"as decimals\""
	}
	b.minorUnits.See(strconv.FormatInt(units, 10))
	return amount.Format(units, b.Scale), ""
}

// ofNamedUnit converts a number of Size.
func (b *Book) ofNamedUnit(text string) (decimal, problem string) {
	units, err := cells.Units{Unit: b.Size}.Parse(text, b.Scale)
	if errors.Is(err, amount.ErrTooManyDecimals) && b.Round {
		b.rounded++
		units, err = cells.Units{Unit: b.Size, Round: true}.Parse(text, b.Scale)
	}
	if err != nil {
		return "", err.Error()
	}
	return amount.Format(units, b.Scale), ""
}

// round rounds a number that has too many decimals.
func (b *Book) round(text string, places uint32) string {
	exact, ok := new(big.Rat).SetString(text)
	if !ok {
		return text
	}
	b.rounded++
	return exact.FloatString(int(places))
}

// If most balances are whole numbers, the others settle the unit only if there are at least
// minDecimals of them, and one for every wholePerDecimal whole numbers. A few may be minor units
// that INCRBYFLOAT has changed.
const (
	minDecimals     = 10
	wholePerDecimal = 4
)

// checkUnit returns an error if the user did not name the unit and the balances do not show it.
func (b *Book) checkUnit() error {
	if b.Unit == Minor {
		return b.checkMinorUnits()
	}
	if b.Unit != Undecided || b.Scale == 0 || b.whole.count <= b.decimal.count {
		return nil
	}
	likely := cells.LikelyUnit(b.Scale, b.Asset)
	advice := fmt.Sprintf("give --unit %s if that is %s, or --major-units if it is %s.%s",
		likely, likely.ToWhole(b.whole.text), b.whole.text, strings.Repeat("0", int(b.Scale)))
	others := "no balance has a decimal point"
	switch {
	case b.decimal.count >= minDecimals && b.decimal.count*wholePerDecimal >= b.whole.count:
		return b.doubt(fmt.Sprintf("most balances are whole numbers, and are read as major units. %s has %s: %s",
			b.whole.place, b.whole.text, advice))
	case b.decimal.count > 0:
		others = fmt.Sprintf("only %s significant decimals (%s has %s)",
			render.Count(b.decimal.count, "balance has", "balances have"), b.decimal.place, b.decimal.text)
	case b.hasPoint:
		others = "all decimals are zeros"
	}
	return &importer.UsageError{Problem: fmt.Sprintf("%s has %s, and %s: %s", b.whole.place, b.whole.text, others, advice)}
}

// checkMinorUnits reports a doubt about minor units. A unit that is named by its size settles it.
func (b *Book) checkMinorUnits() error {
	const fractions = "most balances have a fraction of a minor unit. If 12.50 means 12.50, give --major-units instead"
	hasFractions := b.rounded > b.found/2
	switch {
	case b.Size == "" && hasFractions:
		return b.doubt(fmt.Sprintf("%s. Otherwise, give --unit %s", fractions, cells.UnitOf(b.Scale)))
	case b.Size == "":
		return b.doubt(b.minorUnits.Warning(cells.Units{MinorUnits: true}, b.Scale, b.Asset))
	case hasFractions:
		b.warn(fractions)
	}
	return nil
}

// doubt reports a doubt about the unit, unless it is empty.
func (b *Book) doubt(text string) error {
	if text == "" {
		return nil
	}
	if b.StopAtDoubt {
		return &importer.UsageError{Problem: text}
	}
	b.warn(text)
	return nil
}

// seen remembers, by hashes, where each account was read.
type seen struct {
	seed     maphash.Seed
	accounts map[[2]uint64]uint64
}

type sighting int

const (
	firstSighting sighting = iota
	samePlace
	otherPlace
)

func newSeen() *seen { return &seen{seed: maphash.MakeSeed(), accounts: map[[2]uint64]uint64{}} }

func (s *seen) note(account, place string) sighting {
	key := [2]uint64{maphash.String(s.seed, account), maphash.String(s.seed, "\x00"+account)}
	here := maphash.String(s.seed, place)
	switch there, known := s.accounts[key]; {
	case !known:
		s.accounts[key] = here
		return firstSighting
	case there == here:
		return samePlace
	}
	return otherPlace
}
