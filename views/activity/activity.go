// Package activity lists what happened on an account in one order, including refusals, with the
// command for the next step. The command line, the console and HTTP all show this list.
package activity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// twiceWithin is the time within which two equal charges look like a duplicate.
	twiceWithin = 10 * time.Minute
	// lookBack is how many entries before the shown ones are searched for duplicates.
	lookBack = 100
)

// Range selects a part of the list, newest first.
type Range struct {
	// Limit is how many events to return. Refusals at the same moment as the last event are added.
	Limit int
	// Before selects entries with a lower sequence number. Until selects refusals and entries with
	// an earlier time. 0 means no limit.
	Before uint64
	Until  int64
	// OnlyEntries leaves out the refusals.
	OnlyEntries bool
	Filter
}

// Page is a part of the list.
type Page struct {
	Events []*Event
	// Older selects the next page; nil if this is the last.
	Older *Range
	// Expired means that the account has older entries that are no longer kept.
	Expired bool
	// Unfiltered means that the cluster is too old to select by Reference, and has sent all
	// entries.
	Unfiltered bool
}

// NextToken returns Older as a text for Range.StartAt. It is empty on the last page.
func (p *Page) NextToken() string {
	if p.Older == nil {
		return ""
	}
	return fmt.Sprintf("%d-%d", p.Older.Before, p.Older.Until)
}

// StartAt makes the range begin where a page's NextToken says. It returns false if the text is no
// such token. The empty text stands for the first page.
func (r *Range) StartAt(token string) bool {
	before, until, _ := strings.Cut(cmp.Or(token, "0-0"), "-")
	var wrongBefore, wrongUntil error
	r.Before, wrongBefore = strconv.ParseUint(before, 10, 64)
	r.Until, wrongUntil = strconv.ParseInt(until, 10, 64)
	return wrongBefore == nil && wrongUntil == nil
}

// Read reads the entries and refusals of an account and merges them.
func Read(ctx context.Context, c *client.Client, account *ballastv1.Account, r Range, options ...client.ReadOption) (*Page, error) {
	from := source{client: c, account: account.GetId(), options: options}
	stretch := r.stretch()
	entries, rest, err := from.entries(ctx, r, &stretch)
	page := &Page{Expired: errors.Is(err, client.ErrExpired), Unfiltered: stretch.Reference != r.Reference}
	if err != nil && !page.Expired {
		return nil, err
	}
	refunded, err := from.refundsOf(ctx, entries, r)
	if err != nil && !errors.Is(err, client.ErrExpired) { // the entries may have expired a moment ago
		return nil, err
	}
	all := eventsOf(entries, account, refunded)
	refusals, err := refusalsIn(ctx, c, account.GetId(), r, options)
	if err != nil {
		return nil, err
	}
	var names client.Codes
	for _, refusal := range refusals {
		if rest != nil && refusal.GetTime() < rest.Until {
			break
		}
		if names == nil {
			names = CodesFor(ctx, c, account.GetLedger(), refusal.GetResult().GetCap(), options...)
		}
		all = append(all, ofRefusal(refusal, account.GetScale(), names))
	}
	slices.SortStableFunc(all, func(x, y *Event) int { return int(min(1, max(-1, y.At-x.At))) })
	page.Events, page.Older = Cut(all, r)
	page.Older = cmp.Or(page.Older, rest)
	offerRest(page.Events, account.GetLedger())
	return page, nil
}

// refusalsIn reads the refusals that a page may have, and one more to show that older ones follow.
// With an error, it returns those that it has read.
func refusalsIn(ctx context.Context, c *client.Client, account string, r Range, options []client.ReadOption) ([]*ballastv1.Refusal, error) {
	if r.OnlyEntries {
		return nil, nil
	}
	if r.Until == 0 { // otherwise newer ones must be passed over
		options = append(slices.Clone(options), client.WithPageSize(uint32(min(r.Limit+1, largestPage))))
	}
	var list []*ballastv1.Refusal
	for refusal, err := range c.ListRefusals(ctx, account, options...) {
		if err != nil {
			return list, err
		}
		if r.Until != 0 && refusal.GetTime() >= r.Until {
			continue
		}
		list = append(list, refusal)
		if len(list) > r.Limit && refusal.GetTime() != list[len(list)-2].GetTime() {
			break
		}
	}
	return list, nil
}

// Cut ends a page after r.Limit events, and returns where the next one starts.
func Cut(all []*Event, r Range) ([]*Event, *Range) {
	n := min(len(all), r.Limit)
	for n > 0 && n < len(all) && all[n].Refused() && all[n].At == all[n-1].At {
		// Refusals have no sequence number, so a page cannot end between two events of the same
		// moment.
		n++
	}
	if n == len(all) {
		return all, nil
	}
	older := &r
	older.Until = all[n-1].At
	for _, e := range all[:n] {
		if !e.Refused() {
			older.Before = e.Sequence
		}
	}
	if !all[n-1].Refused() {
		older.Until++ // entries of the same moment may follow
	}
	return all[:n], older
}

// eventsOf returns the events of entries, which are sorted newest first.
func eventsOf(entries []*ballastv1.Entry, account *ballastv1.Account, refunded refunds) (list []*Event) {
	ended := map[string]bool{}
	for _, e := range entries {
		event := ofEntry(e, account)
		refunded.addTo(event, e, account)
		if hold := e.GetHold(); hold.GetEnded() {
			ended[hold.GetId()] = true
		} else if ended[hold.GetId()] && !reversible(e) { // nothing is left to void
			event.Next = "ballast hold get " + ShellWord(hold.GetId())
		}
		list = append(list, event)
	}
	markTwice(list)
	return list
}

// hasUUID reports whether the id of an entry's hold, or else its own id, is a UUID. Only such an id
// is likely to be new at each retry. With other ids, equal charges are intended, as in a campaign.
func hasUUID(e *ballastv1.Entry) bool {
	job, _ := opid.CutStep(e.GetOperationId())
	_, err := uuid.Parse(cmp.Or(HoldOf(e), job))
	return err == nil
}

// markTwice marks charges that are likely duplicates. The entries are sorted newest first.
func markTwice(entries []*Event) {
	type charge struct {
		reference, what  string
		units, eventTime int64
	}
	newest := map[charge]*Event{}
	for _, e := range slices.Backward(entries) {
		if e.Reference == "" || e.units == 0 || !hasUUID(e.Entry) {
			continue
		}
		like := charge{e.Reference, e.What, e.units, e.Entry.GetEventTime()}
		isRefund := e.Entry.GetReversedSequence() != 0 // refunds of two charges often look the same
		if earlier := newest[like]; earlier != nil && !isRefund && e.At-earlier.At <= int64(twiceWithin) {
			e.TwiceOf = earlier.Sequence
		}
		if e.UndoneBy == 0 { // otherwise undoing a later one too would refund both
			newest[like] = e
		}
	}
}
