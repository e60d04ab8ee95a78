package main

import (
	"context"
	"errors"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// tellUnrefunded says if a refund has given the customer less than its answer suggests. If that
// cannot be read, the refund is still fine.
func tellUnrefunded(ctx context.Context, a *cli.App, c *client.Client, op *ballastv1.Operation, d denomination) {
	if a.Format != render.Table {
		return
	}
	answer, _ := c.Operation(ctx, op.GetId())
	var ended int64
	for _, part := range refundedParts(ctx, c, answer) {
		if hasEnded(ctx, c, part.GetGrant()) {
			ended += part.GetAmount()
		}
	}
	if ended > 0 {
		ended -= regained(ctx, c, answer.GetEntry())
	}
	if ended > 0 {
		a.Note("%s went back to grants that have ended, and cannot be spent. To give it anyway: ballast grant create", d.format(ended))
	}
	if op.GetReverse() != nil {
		tellOverrun(ctx, a, c, op.GetReverse().GetSequence(), d)
	}
}

// refundedParts returns the grants' shares in a refund. Automatic entries may lie between its two
// reversals.
func refundedParts(ctx context.Context, c *client.Client, refund *ballastv1.GetOperationResponse) []*ballastv1.GrantPart {
	first := refund.GetEntry()
	for e := first; e != nil && refund.GetResult().GetAmount() > first.GetAmount(); {
		e, _ = c.Entry(ctx, e.GetSequence()+1)
		if e.GetReversedSequence() != 0 {
			return slices.Concat(first.GetParts(), e.GetParts())
		}
	}
	return first.GetParts()
}

// regained returns how much of a refund has passed to open grants that bought its period again. The
// entries that follow the refund's own say that.
func regained(ctx context.Context, c *client.Client, refund *ballastv1.Entry) (credit int64) {
	for sequence := refund.GetSequence() + 1; ; sequence++ {
		e, err := c.Entry(ctx, sequence)
		follows := e.GetCaller() == "system" || e.GetReversedSequence() == refund.GetReversedSequence()-1
		if err != nil || !follows || e.GetLogTime() != refund.GetLogTime() || e.GetDueTime() != 0 {
			return credit
		}
		if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED && !hasEnded(ctx, c, e.GetGrant().GetId()) {
			credit += e.GetAmount()
		}
	}
}

// tellOverrun says how much of a capture's overrun is left after the capture was reversed.
func tellOverrun(ctx context.Context, a *cli.App, c *client.Client, sequence uint64, d denomination) {
	capture, _ := c.Entry(ctx, sequence)
	if capture.GetExcess() == 0 {
		return
	}
	var overrun ballastv1.GetEntryResponse
	err := c.Read(ctx, ballastv1.EntryService_GetEntry_FullMethodName, &ballastv1.GetEntryRequest{Sequence: sequence + 1}, &overrun)
	if left := capture.GetExcess() - overrun.GetReversed(); err == nil && left > 0 {
		a.Note("The capture took more than its hold, and %s of that overrun is not refunded yet. To refund it: ballast reverse %d "+
			"--ledger %s --in-parts",
			d.format(left), sequence+1, d.ledger)
	}
}

func hasEnded(ctx context.Context, c *client.Client, grant string) bool {
	g, err := c.GetGrant(ctx, grant)
	state := g.GetState()
	return errors.Is(err, client.ErrUnknownGrant) ||
		state == ballastv1.GrantState_GRANT_STATE_EXPIRED || state == ballastv1.GrantState_GRANT_STATE_REVOKED
}
