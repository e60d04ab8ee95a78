package main

import (
	"context"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// tellOverrun says how much of a capture's overrun is left after the capture was reversed.
func tellOverrun(ctx context.Context, a *cli.App, c *client.Client, sequence uint64, d denomination) {
	if a.Format != render.Table {
		return
	}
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

// tellGroup warns that a group's id names only the group's first operation.
func tellGroup(ctx context.Context, a *cli.App, c *client.Client, id string) {
	e, _, _ := activity.EntryOfCharge(ctx, c, id) // a failed read must not make the refund look failed
	if e.GetGroupPlace() == ballastv1.GroupPlace_GROUP_PLACE_FIRST {
		a.Note("This refund covers only the first operation of a group. Refund each other operation by its own id, "+
			"which is usually %s and so on.", cli.ShellWord(opid.InGroup(id, 1)))
	}
}
