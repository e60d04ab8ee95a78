package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Entry reads the entry with a sequence number. If there is none in a ledger that the caller may
// see, the error is ErrUnknownEntry. If it has expired, the error is ErrExpired.
func (c *Client) Entry(ctx context.Context, sequence uint64, options ...ReadOption) (*ballastv1.Entry, error) {
	answer, err := c.getEntry(ctx, sequence, options)
	if hasCode(err, codes.Unimplemented) {
		return c.entryFromFeed(ctx, sequence)
	}
	return answer.GetEntry(), err
}

func (c *Client) getEntry(ctx context.Context, sequence uint64, options []ReadOption) (*ballastv1.GetEntryResponse, error) {
	if sequence == 0 {
		return nil, invalidf("sequence", "expected the sequence number of an entry, from 1")
	}
	r := newRead(options)
	request := &ballastv1.GetEntryRequest{Sequence: sequence, Consistency: r.consistency}
	answer := &ballastv1.GetEntryResponse{}
	err := c.Read(ctx, ballastv1.EntryService_GetEntry_FullMethodName, request, answer)
	switch {
	case hasCode(err, codes.NotFound):
		return nil, fmt.Errorf("%w: %d", ErrUnknownEntry, sequence)
	case err != nil:
		return nil, err
	}
	r.state(answer.GetState())
	return answer, nil
}

// Reversed returns the sum of an entry's reversals and refunds so far, in minor units. It fails
// like Entry, but needs members of 0.3.0 or later.
func (c *Client) Reversed(ctx context.Context, sequence uint64, options ...ReadOption) (int64, error) {
	answer, err := c.getEntry(ctx, sequence, options)
	return answer.GetReversed(), err
}

// LastReversal does the same as Reversed, and also returns the sequence number of the entry's
// newest reversal. That is 0 if there is none, and from members before 0.12.0.
func (c *Client) LastReversal(ctx context.Context, sequence uint64, options ...ReadOption) (last uint64, reversed int64, _ error) {
	answer, err := c.getEntry(ctx, sequence, options)
	return answer.GetLastReversal(), answer.GetReversed(), err
}

// feedTimeout is how long entryFromFeed waits for a member that may be slightly behind the leader.
const feedTimeout = time.Second

// entryFromFeed reads an entry from members older than 0.3.0, which lack EntryService.
func (c *Client) entryFromFeed(ctx context.Context, sequence uint64) (*ballastv1.Entry, error) {
	unknown := fmt.Errorf("%w: %d", ErrUnknownEntry, sequence)
	latest := time.Now().Add(feedTimeout)
	visible := WithFilter(&ballastv1.WatchFilter{}) // a token that is limited to ledgers needs a filter
	for part, err := range c.Watch(ctx, From(Position{Sequence: sequence - 1}), WithHeartbeat(feedTimeout/10), visible) {
		switch entries := part.GetEntries(); {
		case hasCode(err, codes.OutOfRange) && !errors.Is(err, ErrExpired):
			return nil, unknown
		case err != nil:
			return nil, err
		case len(entries) > 0 && entries[0].GetSequence() == sequence:
			return entries[0], nil
		case part.GetSequence() >= sequence, time.Now().After(latest):
			return nil, unknown
		}
	}
	return nil, ctx.Err()
}
