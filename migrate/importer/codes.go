package importer

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/migrate/cells"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// codeReader reads the codes of rows. It looks names up during the check, so an unknown one stops
// the import before anything is sent. A name never changes its number, so the list cannot go stale.
type codeReader struct {
	ledger  string
	numbers map[string]uint32
	// otherwise is the code of the rows that have none.
	otherwise int64
}

// findCodes reads the names of the ledger's codes, if the mapping has a use for them.
func (r *run) findCodes(ctx context.Context) error {
	r.codes = &codeReader{ledger: r.Ledger, numbers: map[string]uint32{}}
	if r.Code == "" && r.CodeIs == "" && r.Only == "" {
		return nil
	}
	var named []*ballastv1.NamedCode
	err := r.retry(ctx, func(ctx context.Context) (err error) {
		named, err = r.store.Codes(ctx, r.Ledger)
		return err
	})
	if err != nil {
		return err
	}
	for _, code := range named {
		r.codes.numbers[code.GetName()] = code.GetCode()
		for _, name := range code.GetFormerNames() {
			r.codes.numbers[name] = code.GetCode()
		}
	}
	var all row
	if err := r.codes.read(r.CodeIs, &all); err != nil {
		return &UsageError{Problem: "--code-is: " + err.Error()}
	}
	r.codes.otherwise = all.code
	return nil
}

// readOnly returns the numbers of the codes in a cell such as "image,video", in the same form.
func (c *codeReader) readOnly(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	codes, err := limits.ParseOnly(text)
	if err != nil {
		return "", fmt.Errorf("only: %w", err)
	}
	for i, code := range codes {
		var one row
		if err := c.read(code, &one); err != nil {
			return "", err
		}
		codes[i] = strconv.FormatInt(one.code, 10)
	}
	return strings.Join(codes, ","), nil
}

// read sets the code of a row from the text of its cell.
func (c *codeReader) read(text string, out *row) error {
	if text == "" {
		out.code = c.otherwise
		return nil
	}
	number, name, err := limits.ParseCode(cells.Name(text))
	if err != nil {
		return fmt.Errorf("code: %w", err)
	}
	if name != "" {
		if number = c.numbers[name]; number == 0 {
			return fmt.Errorf("ledger %s has no code named %q (to give a code a name, run ballast code name)", c.ledger, name)
		}
	}
	out.code = int64(number)
	return nil
}
