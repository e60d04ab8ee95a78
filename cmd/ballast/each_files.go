package main

import (
	"bufio"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/csvtext"
)

// eachPlan keeps the rows of a run's preview in a temporary file, so that memory does not grow with
// the number of accounts. The file has no name, so it is gone however the program ends.
type eachPlan struct {
	file    *os.File
	out     *bufio.Writer
	encoder *gob.Encoder
}

func newEachPlan() (*eachPlan, error) {
	file, err := os.CreateTemp("", "ballast-each-*")
	if err != nil {
		return nil, fmt.Errorf("the preview needs a temporary file, so set TMPDIR to a folder that you can write to: %w", err)
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	out := bufio.NewWriter(file)
	return &eachPlan{file: file, out: out, encoder: gob.NewEncoder(out)}, nil
}

func (p *eachPlan) add(row *eachRow) error { return p.encoder.Encode(row) }

// each passes the rows to do, in the order in which they were added.
func (p *eachPlan) each(do func(*eachRow) error) error {
	if err := p.out.Flush(); err != nil {
		return err
	}
	if _, err := p.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	decoder := gob.NewDecoder(p.file)
	for {
		row := &eachRow{}
		if err := decoder.Decode(row); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := do(row); err != nil {
			return err
		}
	}
}

func (p *eachPlan) close() { _ = p.file.Close() } // nothing reads it again

// eachReport is the file of --report. Without that flag it is nil, and its methods do nothing.
type eachReport struct {
	file    *cli.WholeFile
	out     *csvtext.Writer
	preview bool
}

func newEachReport(a *cli.App, path string) (*eachReport, error) {
	if path == "" {
		return nil, nil
	}
	file, err := a.WholeTarget(path, true)
	if err != nil {
		return nil, err
	}
	r := &eachReport{file: file, out: csvtext.NewWriter(file.Out, a.Raw), preview: a.DryRun}
	header := slices.Concat([]string{"account", "ledger", "outcome", "reason", "operation", "sequence"}, sumNames, []string{"detail"})
	return r, r.out.Write(header)
}

func (r *eachReport) add(row *eachRow) error {
	if r == nil {
		return nil
	}
	cells := []string{row.Account, row.Ledger, outcomeName(row.Outcome, r.preview), row.Reason, row.Operation, sequenceCell(row.Sequence)}
	for _, what := range sumNames {
		var amounts []string
		for _, one := range row.Amounts {
			if one.Sum.What == what {
				amounts = append(amounts, strings.TrimSpace(amount.Format(one.Units, one.Sum.Scale)+" "+one.Sum.Currency))
			}
		}
		cells = append(cells, strings.Join(amounts, ", "))
	}
	return r.out.Write(append(cells, row.Detail))
}

// keep gives the file its name.
func (r *eachReport) keep() error {
	if r == nil {
		return nil
	}
	if err := r.out.Flush(); err != nil {
		return err
	}
	return r.file.Keep(true)
}

// discard removes the file, unless it was kept.
func (r *eachReport) discard() {
	if r != nil {
		_ = r.file.Drop() // after keep, there is nothing to close or remove
	}
}
