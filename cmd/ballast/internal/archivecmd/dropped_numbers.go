package archivecmd

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// maxUsedUp keeps a mistyped number from filling the disks.
const maxUsedUp = 100_000_000

func newDroppedNumbersCommand(a *cli.App) *cobra.Command {
	var after uint64
	cmd := &cobra.Command{
		Use:   "numbers HIGHEST",
		Short: "Skip the sequence numbers that the lost history used",
		Long: "After a restore or a recovery, new entries cannot be reversed by their number alone, because callers may have the same " +
			"numbers from the lost history. HIGHEST is the highest number that a caller may have. If in doubt, choose a higher one. " +
			"Empty entries use up the numbers through HIGHEST, and later numbers work as usual (" + droppedPage + ").",
		Example: "  ballast dropped numbers 90000",
		Args:    cli.Args("HIGHEST"),
	}
	cmd.Flags().Uint64Var(&after, "after", 0, "for a history that was given up: the last `entry` that both have")
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		highest, err := strconv.ParseUint(args[0], 10, 64)
		if err != nil {
			return cli.Usagef("HIGHEST %q: it must be a sequence number", args[0])
		}
		request := &ballastv1.SetLostNumbersRequest{Highest: highest}
		if cmd.Flags().Changed("after") {
			request.After = &after
		}
		return setLostNumbers(ctx, a, c, request)
	})
	return cmd
}

func setLostNumbers(ctx context.Context, a *cli.App, c *client.Client, request *ballastv1.SetLostNumbersRequest) error {
	if _, err := c.CommittedIndex(ctx); err != nil { // it waits for members that have just started
		return err
	}
	status, err := c.Operator().LeaderStatus(ctx)
	if err != nil {
		return cli.OperatorError(err)
	}
	newest, highest := status.GetJournalLength(), request.GetHighest()
	unused := max(highest, newest) - newest
	if unused > maxUsedUp {
		return cli.Usagef("HIGHEST %d would need %d empty entries, and the limit is %d. Check the number. If it is right, "+
			"run this command several times with increasing numbers, before callers reconnect.", highest, unused, maxUsedUp)
	}
	if err := c.Operator().SetLostNumbers(ctx, request); err != nil {
		return cli.OperatorError(err)
	}
	a.Note("Using up %s. Entries after %d can be reversed by their number alone.", render.Count(unused, "number", "numbers"), highest)
	if err := dropped.UseUpNumbers(ctx, c, newest, highest); err != nil {
		return cli.CodeError{Code: cli.ExitFailed, Err: err}
	}
	g := &render.Grid{Columns: []render.Column{{Name: "highest", Right: true}, {Name: "used_up", Right: true}}}
	g.Add(fmt.Sprint(highest), fmt.Sprint(unused))
	return a.Write(g, map[string]uint64{"highest": highest, "used_up": unused})
}

// notePrecautions says what the cluster still needs from an operator.
func notePrecautions(a *cli.App, loss *dropped.Loss) {
	lost, end := loss.Precautions.GetLostNumbers(), loss.Shared+uint64(len(loss.Old.Steps))
	const highest = "HIGHEST is %d, or higher if the old cluster wrote after this source's end, or if an earlier restore has lost more."
	switch {
	case slices.ContainsFunc(lost, func(n *ballastv1.LostNumbers) bool { return n.GetHighest() == math.MaxUint64 }):
		a.Note("New entries cannot be reversed by their number alone until you run: ballast dropped numbers HIGHEST. "+highest, end)
	case end > loss.Shared && !slices.ContainsFunc(lost, func(n *ballastv1.LostNumbers) bool {
		return n.GetAfter() <= loss.Shared && end <= n.GetHighest()
	}):
		a.Note("A number of the old history may reverse another entry until you run: ballast dropped numbers HIGHEST --after %d. "+highest,
			loss.Shared, end)
	}
	if loss.Precautions.GetWorkersWait() {
		a.Note("Top-ups and webhooks wait. If this cluster replaces production, end with: ballast token confirm --allow-workers")
	}
}
