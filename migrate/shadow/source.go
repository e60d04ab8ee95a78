package shadow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/doors/redis/decimals"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/importer"
	"github.com/ballastdb/ballast/migrate/reconcile"
)

// Source is the system that serves, with its queue. Redis and Postgres implement it.
type Source interface {
	// name returns the name of the product.
	name() string
	// read returns up to batchSize changes after a position. If those are all, it adds a check for
	// each of the accounts, with its balance right after these changes. The empty position skips
	// what is queued.
	read(ctx context.Context, at position, accounts []string) (batch, error)
	// remove frees the changes of a batch in the queue. Doing it twice changes nothing.
	remove(ctx context.Context, b batch) error
	// book returns a reader of all balances, which another goroutine may use. Call it after read.
	book() reconcile.Theirs
	// rest returns how long to wait after a read that has drained the queue. Before a long pause,
	// it may close the connection.
	rest() time.Duration
	close()
}

// batchSize limits the changes of one read. A shadow that lags takes large batches, and so shares
// its writes to the disk among more changes.
const batchSize = 4000

// position is how far a queue has been read. It is empty before the first read.
type position struct {
	// Mark is the id of a stream's entry, or what tells that a table has lost no row.
	Mark string
	// Replication and Servers let the shadow find Redis's primary after a failover.
	Replication string   `json:",omitempty"`
	Servers     []string `json:",omitempty"`
}

// batch is the result of one read.
type batch struct {
	Records []record
	// Rows are the keys of the changes in a table. Unless Done is 0, the table's limit then counts
	// from that number.
	Rows []json.Number `json:",omitempty"`
	Done int64         `json:",omitempty"`
	Next position
	// Gap says why changes are missing after these records.
	Gap string `json:",omitempty"`
	// Drained means that the queue had no more changes, so the records end with the checks.
	Drained bool
}

// Operations of a record. A check only states a balance.
const (
	credit = "credit"
	debit  = "debit"
	charge = "charge"
	check  = "check"
)

// record is a change that the source has made or refused. Amounts are in minor units.
type record struct {
	Operation, Account    string
	ID                    string `json:",omitempty"`
	Amount, Before, After int64
	// Unlocked means that other changes may have overtaken this one, so Before proves nothing.
	Unlocked bool `json:",omitempty"`
	// Problem says why the record cannot be compared.
	Problem string `json:",omitempty"`
}

// isRefused reports whether the source has moved nothing.
func (r *record) isRefused() bool { return r.After == r.Before }

// Numbers say how a source writes amounts. The shadow keeps the source's unit.
type Numbers struct {
	// Scale is the number of decimals. Round rounds a number that has more.
	Scale uint32
	Round bool
}

func (n Numbers) parse(text string) (int64, error) {
	units, err := decimals.Parse(text, n.Scale)
	switch {
	case !errors.Is(err, amount.ErrTooManyDecimals):
		return units, err
	case n.Round:
		return cells.Units{Round: true}.Parse(text, n.Scale)
	}
	return 0, fmt.Errorf("%.40q has more than %d decimals: give a larger --scale, or --round for floats", text, n.Scale)
}

func (n Numbers) format(units int64) string { return amount.Format(units, n.Scale) }

// queued is a change as the queue has it.
type queued struct{ operation, account, amount, id, before, after string }

const (
	maxID = 255
	// maxUnits keeps the difference of any two balances within 64 bits.
	maxUnits = 1 << 61
)

// change parses a change of the queue.
func (n Numbers) change(q queued) record {
	r := n.record(q)
	switch {
	case r.Problem != "":
	case q.operation != credit && q.operation != debit && q.operation != charge:
		r.Problem = fmt.Sprintf("the operation is %.40q, expected credit, debit or charge", q.operation)
	case r.Amount < 0:
		r.Problem = fmt.Sprintf("the amount of a %s is %s, expected a number without a minus", q.operation, q.amount)
	case len(q.id) > maxID || !utf8.ValidString(q.id) || strings.ContainsFunc(q.id, unicode.IsControl):
		r.Problem = fmt.Sprintf("Ballast takes no id such as %.80q: expected up to %d bytes of UTF-8 without control characters", q.id, maxID)
	case q.operation == charge && opid.IsPart([]byte(q.id)):
		r.Problem = fmt.Sprintf("Ballast takes no charge with the id %.80q: expected another ending than /part1 to /part3", q.id)
	default:
		r.ID = q.id
	}
	return r
}

// balance returns the check of an account's balance.
func (n Numbers) balance(account, text string) record {
	return n.record(queued{operation: check, account: account, amount: "0", before: text, after: text})
}

func (n Numbers) record(q queued) record {
	r := record{Operation: q.operation, Account: q.account}
	if !importer.IsAccount(q.account) {
		return unreadable(q.account, "Ballast takes no such account: expected 1 to 64 bytes of printable text that do not begin with @")
	}
	for _, field := range []struct {
		text  string
		units *int64
	}{{q.before, &r.Before}, {q.after, &r.After}, {q.amount, &r.Amount}} {
		units, err := n.parse(field.text)
		if err != nil {
			return unreadable(q.account, err.Error())
		}
		if units > maxUnits || units < -maxUnits {
			return unreadable(q.account, field.text+" is too large for the shadow")
		}
		*field.units = units
	}
	return r
}

// unreadable returns a record that cannot be compared. Its account survives being stored as JSON.
func unreadable(account, problem string) record {
	return record{Account: strings.ToValidUTF8(fmt.Sprintf("%.200s", account), "?"), Problem: problem}
}
