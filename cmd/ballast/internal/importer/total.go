package importer

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/table"
)

// totalPlaces is the number of decimal places of sums.
const totalPlaces = 24

// totals adds up the rows of each account. Usage is often priced in fractions of the smallest unit.
// Rounding each row would add up to a large error; rounding once is wrong by at most half a unit.
type totals struct {
	accounts map[string]*total
	order    []string
	// parts gets a key for each row, to find those that an earlier sum included.
	parts  *keys
	failed error // of parts
}

type total struct {
	line int
	sum  big.Int // at totalPlaces
	// digest is the sum of the rows' digests, so that the same rows in another order are the same
	// movement.
	digest [4]uint64
	// sample is the least of the rows' digests. It is part of the sum's id, so that an import of a
	// file that has grown can see that it repeats a row.
	sample    uint64
	eventTime int64
}

func (t *totals) add(r *reading, line table.Row) error {
	var parsed row
	cells := line.Cells
	if err := r.parseNames(cells, &parsed); err != nil {
		return err
	}
	if err := r.parseRest(cells, &parsed); err != nil {
		return err
	}
	decimal, credit, err := r.moved(cells, line.Line)
	if err != nil {
		return err
	}
	units, err := exact(decimal)
	if err != nil {
		return err
	}
	if !credit {
		units.Neg(units)
	}
	sum := t.accounts[parsed.account]
	if sum == nil {
		sum = &total{line: line.Line, sample: math.MaxUint64}
		t.accounts[parsed.account] = sum
		t.order = append(t.order, parsed.account)
	}
	sum.sum.Add(&sum.sum, units)
	sum.eventTime = max(sum.eventTime, parsed.eventTime)
	digest := sha256.Sum256([]byte(strings.Join(cells, "\x1F")))
	for i := range sum.digest {
		sum.digest[i] += binary.BigEndian.Uint64(digest[8*i:])
	}
	sample := binary.BigEndian.Uint64(digest[:])
	sum.sample = min(sum.sample, sample)
	if t.failed == nil {
		t.failed = t.parts.add(partKey(parsed.account, totalID(r.prefix, sample)), sum.line)
	}
	return nil
}

// totalID returns the start of a sum's id.
func totalID(prefix string, sample uint64) string {
	return fmt.Sprintf("%stotal:%016x/", prefix, sample)
}

// partKey returns the key of the row that a sum's id has as its sample; empty for other ids.
func partKey(account, id string) string {
	if !strings.Contains(id, "total:") {
		return ""
	}
	return account + "\x00" + id[:strings.LastIndexByte(id, '/')+1]
}

// exact returns a decimal as a whole number at totalPlaces.
func exact(decimal string) (*big.Int, error) {
	whole, decimals, _ := strings.Cut(decimal, ".")
	if len(decimals) > totalPlaces {
		return nil, fmt.Errorf("amount %.80q: it has more than %d places", decimal, totalPlaces)
	}
	units, ok := new(big.Int).SetString(whole+decimals+strings.Repeat("0", totalPlaces-len(decimals)), 10)
	if !ok {
		return nil, fmt.Errorf("amount %.80q is not a number", decimal)
	}
	return units, nil
}

// wrapped returns the last 64 bits of an exact amount. They are enough to recognise a sum.
func wrapped(decimal string) (int64, error) {
	if isZero(decimal) {
		return 0, nil
	}
	units, err := exact(decimal)
	if err != nil {
		return 0, err
	}
	return int64(units.And(units, new(big.Int).SetUint64(math.MaxUint64)).Uint64()), nil
}

// rows passes on one movement for each account whose sum is not zero.
func (t *totals) rows(prefix string, scale uint32, do func(*row, error) error) error {
	if t.failed != nil {
		return t.failed
	}
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(totalPlaces-scale)), nil)
	half := new(big.Int).Rsh(unit, 1)
	for _, account := range t.order {
		sum := t.accounts[account]
		magnitude := new(big.Int).Abs(&sum.sum)
		magnitude.Add(magnitude, half).Quo(magnitude, unit)
		var id []byte
		for _, part := range sum.digest {
			id = binary.BigEndian.AppendUint64(id, part)
		}
		next := &row{
			line: sum.line, account: account, id: totalID(prefix, sum.sample) + hex.EncodeToString(id[:16]), credit: sum.sum.Sign() > 0,
			units: magnitude.Int64(), eventTime: sum.eventTime,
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
