package shadow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Report says what the shadow has found since it began.
type Report struct {
	// Source is Redis or PostgreSQL.
	Source string    `json:"source"`
	Since  time.Time `json:"since"`
	// Compared counts the changes that Ballast has decided too, refusals included.
	Compared uint64 `json:"compared"`
	// Refusals counts those of the changes that the source has refused, without their retries.
	Refusals uint64 `json:"refusals"`
	// Retries counts the changes that the source has accepted after refusing the same request.
	Retries uint64 `json:"retries"`
	// Unordered counts the refusals in PostgreSQL that were left out, because their place among the
	// account's changes is unknown.
	Unordered uint64 `json:"unordered"`
	// Balances is how many balances the last sweep has checked.
	Balances int `json:"balances"`
	// Counts has the number of differences for each cause. Differences lists the newest 1,000.
	Counts      map[Cause]uint64 `json:"counts,omitempty"`
	Differences []Difference     `json:"differences"`
	// GapCount counts the gaps. Gaps lists the newest 20.
	GapCount int   `json:"gap_count"`
	Gaps     []Gap `json:"gaps"`
	// Unchecked counts the balances that all gaps have copied. Each may hide a difference.
	Unchecked uint64 `json:"unchecked"`
	// Trouble says why the report is not current.
	Trouble string `json:"trouble,omitempty"`
}

const (
	maxDifferences = 1000
	maxGaps        = 20
)

// Cause says how a difference came about.
type Cause string

// Causes.
const (
	// DecidedOtherwise: from the same balance, a change moved another amount in Ballast.
	DecidedOtherwise Cause = "decided otherwise"
	// NotMirrored: the source's balance changed, and the queue has no record of that.
	NotMirrored Cause = "not mirrored"
	// NotCompared: an account, an amount or an id cannot be brought to Ballast.
	NotCompared Cause = "not compared"
)

// Difference is one finding. Theirs and Ballast are the two balances, in the source's unit.
type Difference struct {
	FoundAt time.Time `json:"found_at"`
	Account string    `json:"account"`
	Cause   Cause     `json:"cause"`
	ID      string    `json:"id,omitempty"`
	Theirs  string    `json:"theirs,omitempty"`
	Ballast string    `json:"ballast,omitempty"`
	Detail  string    `json:"detail"`
}

// Gap is a stretch of changes that the queue has lost. It is no difference, but may hide one.
type Gap struct {
	FoundAt time.Time `json:"found_at"`
	Reason  string    `json:"reason"`
	// Copied counts the balances that differed afterwards, and were copied again.
	Copied uint64 `json:"copied"`
}

// Total returns the number of differences.
func (r *Report) Total() (n uint64) {
	for _, count := range r.Counts {
		n += count
	}
	return n
}

func (r *Report) add(c *comparison) {
	r.Compared += c.compared
	r.Refusals += c.refused
	r.Retries += c.retries
	r.Unordered += c.unordered
	if len(r.Gaps) > 0 {
		r.Gaps[len(r.Gaps)-1].Copied += c.copied
	}
	if len(r.Gaps) > 0 && r.Balances > 0 { // a gap in the first copy hides nothing
		r.Unchecked += c.copied
	}
	for _, d := range c.differences {
		if r.Counts == nil {
			r.Counts = map[Cause]uint64{}
		}
		r.Counts[d.Cause]++
		d.FoundAt, d.Account, d.ID, d.Detail = now(), escaped(d.Account), escaped(d.ID), escaped(d.Detail)
		r.Differences = append(r.Differences, d)
	}
	r.Differences = newest(r.Differences, maxDifferences)
}

// escaped spells out what cannot be printed, as in \n or \x1b. Otherwise a name could forge a line
// of the report, or erase lines on a terminal.
func escaped(text string) string {
	var b strings.Builder
	for _, r := range text {
		if strconv.IsGraphic(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

func (r *Report) addGap(reason string) {
	r.GapCount++
	r.Gaps = newest(append(r.Gaps, Gap{FoundAt: now(), Reason: reason}), maxGaps)
}

func newest[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }

func socketIn(dir string) string { return filepath.Join(dir, "socket") }

// Ask returns the report of the shadow in a folder. It waits until the shadow has compared every
// change that was queued before, and every balance. If the shadow cannot do that or does not run,
// the report has what was found so far, and a Trouble.
func Ask(ctx context.Context, dir string) (*Report, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socketIn(dir))
	if errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ECONNREFUSED) {
		return storedReport(dir)
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // it was only read
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	r := &Report{}
	if json.NewDecoder(conn).Decode(r) == nil {
		return r, nil
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return storedReport(dir)
}

func storedReport(dir string) (*Report, error) {
	s, err := loadState(dir)
	if err != nil {
		return nil, err
	}
	if s == nil {
		return nil, fmt.Errorf("%s has no shadow. Run this command where ballast shadow run was started, or give its --dir", dir)
	}
	s.Report.Trouble = "the shadow is not running. Start it with ballast shadow run"
	return &s.Report, nil
}

// answer sends the report to the callers of Ask.
func (s *shadow) answer(callers []net.Conn, trouble string) {
	r := s.state.Report
	r.Trouble = trouble
	for _, conn := range callers {
		// A caller that has gone needs no answer.
		_ = errors.Join(conn.SetWriteDeadline(time.Now().Add(time.Second)), json.NewEncoder(conn).Encode(r), conn.Close())
	}
}
