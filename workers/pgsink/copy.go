package pgsink

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client/amount"
)

// newRows has the rows that a batch inserts into one table, in the text format of COPY. A row is
// encoded when it is added, so a large batch takes little memory, and the server never waits for
// the encoding. The driver's own encoding takes longer than the server needs to store the row.
//
// Each method adds one column to the current row. The zero value has no rows.
type newRows struct {
	// chunks has the earlier rows, so that they are not moved whenever data grows.
	chunks net.Buffers
	data   []byte
}

const chunkBytes = 64 << 10

var (
	copyEscapes  = strings.NewReplacer(`\`, `\\`, "\t", `\t`, "\n", `\n`, "\r", `\r`)
	arrayEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
)

func (r *newRows) isEmpty() bool { return len(r.chunks) == 0 && len(r.data) == 0 }

// size returns the length of all rows in bytes.
func (r *newRows) size() int {
	size := len(r.data)
	for _, chunk := range r.chunks {
		size += len(chunk)
	}
	return size
}

// end ends the current row.
func (r *newRows) end() {
	r.data[len(r.data)-1] = '\n'
	if len(r.data) >= chunkBytes {
		r.chunks, r.data = append(r.chunks, bytes.Clone(r.data)), r.data[:0]
	}
}

// raw adds a value that needs no escapes.
func (r *newRows) raw(value string) *newRows {
	r.data = append(append(r.data, value...), '\t')
	return r
}

func (r *newRows) null() *newRows { return r.raw(`\N`) }

func (r *newRows) boolean(value bool) *newRows { return r.raw(strconv.FormatBool(value)) }

func (r *newRows) text(value string) *newRows { return r.raw(copyEscapes.Replace(value)) }

// textOrNull adds null for an empty text.
func (r *newRows) textOrNull(value string) *newRows {
	if value == "" {
		return r.null()
	}
	return r.text(value)
}

// textsOrNull adds an array, or null for an empty list.
func (r *newRows) textsOrNull(values []string) *newRows {
	if len(values) == 0 {
		return r.null()
	}
	elements := make([]string, len(values))
	for i, value := range values {
		elements[i] = `"` + arrayEscapes.Replace(value) + `"`
	}
	return r.text("{" + strings.Join(elements, ",") + "}")
}

func (r *newRows) integer(value int64) *newRows {
	r.data = append(strconv.AppendInt(r.data, value, 10), '\t')
	return r
}

// integerOrNull adds null for 0.
func (r *newRows) integerOrNull(value int64) *newRows {
	if value == 0 {
		return r.null()
	}
	return r.integer(value)
}

func (r *newRows) decimal(value decimal) *newRows {
	if !value.valid {
		return r.null()
	}
	return r.raw(amount.Format(value.units, value.scale))
}

// time cuts a time to microseconds, because the server would round it.
func (r *newRows) time(value time.Time) *newRows {
	r.data = append(value.UTC().Truncate(time.Microsecond).AppendFormat(r.data, time.RFC3339Nano), '\t')
	return r
}

func (r *newRows) timeOrNull(value *time.Time) *newRows {
	if value == nil {
		return r.null()
	}
	return r.time(*value)
}

// copyRows inserts rows, if there are any.
func (d *database) copyRows(ctx context.Context, tx pgx.Tx, table string, rows *newRows, columns ...string) error {
	if rows.isEmpty() {
		return nil
	}
	statement := fmt.Sprintf("COPY %s.%s (%s) FROM STDIN", quoted(d.schema), table, strings.Join(columns, ", "))
	all := slices.Concat(rows.chunks, net.Buffers{rows.data})
	_, err := tx.Conn().PgConn().CopyFrom(ctx, &all, statement)
	return err
}
