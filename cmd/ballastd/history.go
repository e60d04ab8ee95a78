package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/server/offline"
)

// historyCommand returns the command with which ballast dropped reads an old history. It writes the
// forms of package oldhistory, so help does not show it.
func historyCommand(io stdio) *cobra.Command {
	var source archiveFlags
	var after uint64
	var entries, sendFatal bool
	cmd := &cobra.Command{Use: "old-history SOURCE", Hidden: true, Args: cobra.ExactArgs(1)}
	write := func(ctx context.Context, history offline.History) error {
		if !cmd.Flags().Changed("after") {
			outline, err := offline.OutlineOf(ctx, history)
			if err != nil {
				return err
			}
			return outline.Write(io.out)
		}
		rest, err := offline.RestOf(ctx, history, after)
		if err != nil {
			return err
		}
		return rest.Write(io.out)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx := cmd.Context()
		var pieces *offline.Salvager
		if entries {
			starts, err := readStarts(cmd.InOrStdin())
			if err != nil {
				return failed(err)
			}
			pieces = pieceWriter(io.out, starts)
		}
		if !isArchive(args[0]) {
			if entries {
				return failed(pieces.Backup(args[0]))
			}
			return failed(write(ctx, offline.BackedUpHistory(args[0])))
		}
		if source.history == "" { // the folder has no archive
			if entries {
				return failed(pieces.Directory(ctx, args[0]))
			}
			history, err := offline.OpenStoppedHistory(args[0])
			if err != nil {
				return failed(err)
			}
			defer history.Close()
			if !sendFatal {
				if err := history.StopAtCrash(); err != nil {
					return failed(err)
				}
			}
			return failed(write(ctx, history))
		}
		until, err := source.until(cmd.Flags())
		if err != nil {
			return err
		}
		catalog, err := source.open(ctx, io, args[0], choice{until: until})
		if err != nil {
			return failed(err)
		}
		history := &offline.ArchivedHistory{Catalog: catalog, Until: until}
		if entries {
			return failed(pieces.Archive(ctx, history))
		}
		return failed(write(ctx, history))
	}
	source.register(cmd.Flags())
	cmd.Flags().Uint64Var(&after, "after", 0, "write the entries after this `number`, and not the outline")
	cmd.Flags().BoolVar(&entries, "entries", false, "write all entries for ballast history fill, which sends the holes to standard input")
	cmd.Flags().BoolVar(&sendFatal, "send-fatal", false, "go on past the log entry at which the member has crashed")
	return cmd
}
