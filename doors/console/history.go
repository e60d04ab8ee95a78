package console

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

const (
	// rowsShown is the size of a page.
	rowsShown = 25
	// eventsRead is how many events are read for a page, so that most captures find their holds.
	eventsRead = 150
	// eventsSearched is how many are read if those do not fill the page.
	eventsSearched = 5000
	// searchTime is how long one request searches for a first row. Then the browser asks for the
	// next page by itself.
	searchTime = 20 * time.Second
)

// history is the part of the customer's page with the activity.
type history struct {
	Filter filter
	Rows   []*row
	// Older is the address of the next page. Later means that this is not the first.
	Older string
	Later bool
	// SearchedTo is set if the search ended before the page was full, Unix nanoseconds.
	SearchedTo int64
	// Expired means that the activity ends here only because older entries are no longer kept.
	Expired bool
	// Total is set if the filter's text is a reference with charges or refunds.
	Total *referenceTotal
	// WholeTotal is that of the account that pays, if Total is only a subaccount's part of it.
	WholeTotal *referenceTotal

	// searchedOn means that newer events were searched for this page, and none matched.
	searchedOn bool
}

func (v *pageRequest) readHistory(page *customer) error {
	if page.Filter.Problem != "" {
		return nil
	}
	if page.Filter.Text != "" {
		if err := v.lookUp(page); err != nil {
			return err
		}
	}
	r, began := v.rangeOf(page), v.Clock()
	older, err := v.readRows(page, r)
	if err == nil && page.SearchedTo != 0 {
		r.Limit = eventsSearched
		older, err = v.readRows(page, r)
	}
	for err == nil && older != nil && len(page.Rows) == 0 {
		if v.Clock().Sub(began) > searchTime {
			v.w.Header().Set("Refresh", "0; url="+page.Older)
			break
		}
		r.Before, r.Until, page.searchedOn = older.Before, older.Until, true
		older, err = v.readRows(page, r)
	}
	var shown []*activity.Event
	for _, row := range page.Rows {
		shown = append(shown, row.events()...)
	}
	v.omit("The origins of grants", activity.AddSources(v.ctx, v.client, shown, v.read()...))
	return err
}

// readRows fills the page from the events that a range selects. It returns where the next page
// begins, or nil.
func (v *pageRequest) readRows(page *customer, r activity.Range) (older *activity.Range, _ error) {
	page.Rows, page.Older, page.SearchedTo = nil, "", 0
	read, err := activity.Read(v.ctx, v.client, page.Account, r, v.read()...)
	if err != nil {
		return nil, err
	}
	hasText := r.Reference != "" && !read.Unfiltered
	events, older, expired := read.Events, read.Older, read.Expired
	if end := slices.IndexFunc(events, page.Filter.endsAt); end >= 0 {
		events, older, expired = events[:end], nil, false
	}
	// Events after the end of the page are read only for their holds and codes.
	for _, candidate := range rowsOf(read.Events, page.Account.GetId()) {
		if candidate.position >= len(events) || !page.Filter.matches(candidate, hasText) {
			continue
		}
		if shown, err := v.complete(candidate, page); err != nil {
			return nil, err
		} else if !shown {
			continue
		}
		if page.Rows = append(page.Rows, candidate); len(page.Rows) == rowsShown {
			r.Limit = candidate.position + 1
			var next *activity.Range
			events, next = activity.Cut(events, r)
			older = cmp.Or(next, older)
		}
	}
	if page.Expired = expired && older == nil; older != nil {
		page.Older = page.Filter.address("before", strconv.FormatUint(older.Before, 10), "until", strconv.FormatInt(older.Until, 10))
		if len(page.Rows) < rowsShown {
			page.SearchedTo = older.Until
		}
	}
	return older, nil
}

// rangeOf returns which events to read for a page.
func (v *pageRequest) rangeOf(page *customer) activity.Range {
	r := page.Filter.forMember()
	// Anything but a number starts at the newest event.
	r.Before, _ = strconv.ParseUint(v.r.FormValue("before"), 10, 64)
	r.Until, _ = strconv.ParseInt(v.r.FormValue("until"), 10, 64)
	page.Later = r.Before != 0 || r.Until != 0
	if r.Before > 1 && r.Until == 0 { // a link to an entry: leave out later refusals
		e, err := v.entryIfShown(r.Before - 1)
		v.omit("The time of the linked entry", err)
		if e != nil {
			r.Until = e.GetLogTime() + 1
		}
	}
	if !page.Later {
		r.Before, r.Until = page.Filter.newest()
	}
	return r
}

// complete looks up what the events that were read do not say about a row's hold. It reports
// whether the row is to be shown: a hold that has ended is in a later row.
func (v *pageRequest) complete(r *row, page *customer) (shown bool, _ error) {
	if r.excess == nil && activity.BeginsCharge(r.Entry) && r.Entry.GetExcess() != 0 { // a filter has left out that debit
		debit := activity.Range{Limit: 1, Before: r.Sequence + 2, OnlyEntries: true}
		next, err := activity.Read(v.ctx, v.client, page.Account, debit, v.read()...)
		if err != nil || len(next.Events) == 0 {
			return false, err
		}
		r.Event, r.excess = r.WithExcess(next.Events[0]), next.Events[0]
	}
	change, byCode := r.Entry.GetHold(), page.Filter.Code != ""
	_, until := page.Filter.newest()
	mayLackItsEnd := page.Later || page.searchedOn || until != 0 || byCode
	switch {
	case r.onlyHolds() && mayLackItsEnd:
		hold, err := v.client.GetHold(v.ctx, change.GetId(), v.read()...)
		if errors.Is(err, client.ErrUnknownHold) || err == nil && hold.GetState() != ballastv1.HoldState_HOLD_STATE_OPEN {
			// A link may lead to it. Or its end did not match a text that only the hold has.
			isOnlyMatch := page.searchedOn && page.Filter.Text != "" && len(page.Rows) == 0
			isWanted := r.position == 0 || isOnlyMatch
			return isWanted && !byCode, nil
		}
		return true, err
	case change.GetPreviousSequence() != 0 && r.Hold == nil:
		r.setHold(v.holdBefore(r.Entry))
	}
	return true, nil
}

// holdBefore returns the entry that made an entry's hold, if nothing else happened to the hold in
// between. Otherwise, or if that cannot be read, it returns nil.
func (v *pageRequest) holdBefore(e *ballastv1.Entry) *ballastv1.Entry {
	if e.GetHold().GetPreviousSequence() == 0 {
		return nil
	}
	previous, err := v.entryIfShown(e.GetHold().GetPreviousSequence())
	v.omit("The hold of a charge", err)
	if previous.GetKind() != ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED {
		return nil
	}
	return previous
}

// AmountDecimals returns the most decimals that an amount of the page has.
func (h history) AmountDecimals() (most int) {
	for _, r := range h.Rows {
		most = max(most, decimals(r.Shown().Text))
	}
	return most
}

// BalanceDecimals returns the most decimals that a balance of the page has.
func (h history) BalanceDecimals() (most int) {
	for _, r := range h.Rows {
		most = max(most, decimals(trimZeros(r.Balance)))
	}
	return most
}
