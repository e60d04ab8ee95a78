package importer

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/migrate/table"
)

// totalPlaces is the number of decimal places of sums.
const totalPlaces = 24

// accountTotals adds up the rows of each account. Usage is often priced in fractions of the
// smallest unit. Rounding each row would add up to a large error; rounding once is wrong by at most
// half a unit.
type accountTotals struct {
	accounts map[string]*total
	order    []string
	// samples gets the keys of each row, to find the rows that an earlier total included.
	samples *keys
	failed  error // of samples
}

type total struct {
	line           int
	sum            big.Int // at totalPlaces
	digest, legacy rowsDigest
	eventTime      int64
	first, last    time.Time // of the implied dates of its rows
}

// seeDate extends the period of a total.
func (t *total) seeDate(date time.Time) {
	if !date.IsZero() && (t.first.IsZero() || date.Before(t.first)) {
		t.first = date
	}
	if date.After(t.last) {
		t.last = date
	}
}

// date returns the middle of the period. A report is imported some days into the next period, so
// the start would not show that it is new. The end would hide an import of a part of the period.
func (t *total) date() time.Time { return t.first.Add(t.last.Sub(t.first) / 2) }

// rowsDigest identifies a set of rows, in any order.
type rowsDigest struct {
	// sum is the sum of the rows' hashes.
	sum [4]uint64
	// sample is the least of the rows' samples. It is part of the total's id. So an import of a
	// file that has grown can see that it repeats a row of that total.
	sample uint64
}

func (d *rowsDigest) add(hash [sha256.Size]byte, sample uint64) {
	for i := range d.sum {
		d.sum[i] += binary.BigEndian.Uint64(hash[8*i:])
	}
	d.sample = min(d.sample, sample)
}

// id returns the id of the total. start is everything before the sample.
func (d *rowsDigest) id(start string, hexDigits int) string {
	return sampleID(start, d.sample) + fmt.Sprintf("%016x%016x", d.sum[0], d.sum[1])[:hexDigits]
}

// add adds a parsed row with its exact amount.
func (t *accountTotals) add(r *reading, line table.Row, parsed *row, decimal string) error {
	units, err := exact(decimal)
	if err != nil {
		return err
	}
	if !parsed.credit {
		units.Neg(units)
	}
	sum := t.accounts[parsed.account]
	if sum == nil {
		sum = &total{line: line.Line, digest: rowsDigest{sample: math.MaxUint64}, legacy: rowsDigest{sample: math.MaxUint64}}
		t.accounts[parsed.account] = sum
		t.order = append(t.order, parsed.account)
	}
	sum.sum.Add(&sum.sum, units)
	sum.eventTime = max(sum.eventTime, parsed.eventTime)
	sum.seeDate(r.impliedDate(line.Cells))

	hash := sha256.Sum256([]byte(r.content(line.Cells, true)))
	sampled := hash
	if len(r.idWith) > 0 { // these columns identify a row, even if its cost is corrected later
		sampled = sha256.Sum256([]byte(r.content(line.Cells, false)))
	}
	legacyHash := sha256.Sum256([]byte(strings.Join(line.LegacyCells(), "\x1F")))
	sample, legacySample := binary.BigEndian.Uint64(sampled[:]), binary.BigEndian.Uint64(legacyHash[:])
	sum.digest.add(hash, sample)
	sum.legacy.add(legacyHash, legacySample)
	if t.failed == nil {
		start, legacyStart := r.totalIDStarts()
		t.failed = errors.Join(
			t.samples.add(sampleKey(parsed.account, sampleID(start, sample)), sum.line),
			t.samples.add(sampleKey(parsed.account, sampleID(legacyStart, legacySample)), sum.line),
		)
	}
	return nil
}

// totalIDStarts returns what stands before the sample in the id and the legacy id of a total.
func (r *reading) totalIDStarts() (start, legacy string) {
	return r.prefix + "total:" + r.layoutTag + ".", r.prefix + "total:"
}

// sampleID returns the id of a total up to the end of its sample.
func sampleID(start string, sample uint64) string { return fmt.Sprintf("%s%016x/", start, sample) }

// sampleKey returns the key of the row that the id of a total has as its sample.
func sampleKey(account, id string) string {
	return account + "\x00" + id[:strings.LastIndexByte(id, '/')+1]
}

// exact returns a decimal as a whole number at totalPlaces.
func exact(decimal string) (*big.Int, error) {
	whole, decimals, _ := strings.Cut(decimal, ".")
	if len(decimals) > totalPlaces {
		return nil, fmt.Errorf("amount %.80q: it has more than %d decimal places", decimal, totalPlaces)
	}
	units, ok := new(big.Int).SetString(whole+decimals+strings.Repeat("0", totalPlaces-len(decimals)), 10)
	if !ok {
		return nil, fmt.Errorf("amount %.80q is not a number", decimal)
	}
	return units, nil
}

// rows passes on one movement for each account whose sum is not zero.
func (t *accountTotals) rows(r *reading, do func(*row, error) error) error {
	if t.failed != nil {
		return t.failed
	}
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(totalPlaces-r.Places(r.scale))), nil)
	half := new(big.Int).Rsh(unit, 1)
	start, legacyStart := r.totalIDStarts()
	for _, account := range t.order {
		sum := t.accounts[account]
		magnitude := new(big.Int).Abs(&sum.sum)
		magnitude.Add(magnitude, half).Quo(magnitude, unit)
		next := &row{
			line: sum.line, account: account, id: sum.digest.id(start, 24) + idDate(sum.date()), legacyID: sum.legacy.id(legacyStart, 32),
			credit: sum.sum.Sign() > 0, units: magnitude.Int64(), eventTime: sum.eventTime, code: r.codes.otherwise,
		}
		var err error
		switch {
		case !magnitude.IsInt64():
			err = fmt.Errorf("account %.80q: its rows add up to %w", account, amount.ErrRange)
		case next.units == 0:
			err = errZero
		case textProblem(next.id, maxIDLen) != "":
			err = errors.New("--id-prefix: " + textProblem(next.id, maxIDLen))
		}
		if err := do(next, err); err != nil {
			return err
		}
	}
	return nil
}
