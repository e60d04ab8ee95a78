package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
)

// archiveFlags say what to read from an archive.
type archiveFlags struct {
	time, history string
	sequence      uint64
	identities    []string
}

// archiveOnly lists their names.
var archiveOnly = []string{"until", "until-sequence", "history", "identity"}

func (f *archiveFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.time, "until", "", "stop at this `time`; without a zone it is UTC")
	flags.Uint64Var(&f.sequence, "until-sequence", 0, "stop after the entry with this `number`")
	flags.StringVar(&f.history, "history", "", "`name` from ballast archive list (default: the history at that moment)")
	flags.StringArrayVar(&f.identities, "identity", nil, "`file` with age secret keys; can be repeated")
}

// until returns the wanted moment. Its errors are mistakes of usage.
func (f *archiveFlags) until(flags *pflag.FlagSet) (until archive.Until, err error) {
	switch byTime, bySequence := flags.Changed("until"), flags.Changed("until-sequence"); {
	case byTime && bySequence:
		return until, errors.New("give --until or --until-sequence, not both")
	case bySequence && f.sequence == 0:
		return until, errors.New("--until-sequence must be 1 or more, because entries count from 1")
	case byTime:
		if until.Time, err = timetext.Parse(f.time); err != nil {
			return until, fmt.Errorf("--until %w; for the number of an entry, use --until-sequence", err)
		}
	}
	until.Sequence = f.sequence
	return until, nil
}

// sayZone says how a time without a zone is read. An operator who meant local time would otherwise
// restore a moment that is hours off.
func (f *archiveFlags) sayZone(io stdio) {
	if _, err := time.Parse(time.RFC3339Nano, f.time); err == nil {
		return
	}
	if t, err := timetext.Parse(f.time); err == nil {
		fmt.Fprintf(io.err, "--until has no zone, so it means %s UTC. For another zone, write it like 2026-01-31T12:00:00+01:00.\n",
			t.Format(time.DateTime))
	}
}

// archiveCommand returns the command "archive", whose subcommands need no cluster.
func archiveCommand(io stdio) *cobra.Command {
	var source archiveFlags
	var output, cluster string
	var all, yields bool
	verify := &cobra.Command{
		Use: "verify TARGET", Short: "Try a restore from an archive", Args: cobra.ExactArgs(1),
		Long: "Restore the newest moment of an archive in memory, and check its digest, its\n" +
			"journal and its books. It needs as much memory as a member. A good trial is\n" +
			"recorded in the archive, from where metrics and the doctor show its age.",
		Example: "  ballastd archive verify s3://backups/bank",
	}
	verify.RunE = func(cmd *cobra.Command, args []string) error {
		format, err := render.ParseFormat(output)
		if err != nil {
			return err
		}
		until, err := source.until(cmd.Flags())
		if err != nil {
			return err
		}
		own, err := uuid.Parse(cmp.Or(cluster, uuid.Nil().String()))
		if err != nil {
			return fmt.Errorf("--cluster-id: expected a UUID, found %q", cluster)
		}
		if yields {
			if err := giveWay(); err != nil {
				fmt.Fprintln(io.err, "warning: the trial cannot give way to a member on this machine:", err)
			}
		}
		ctx := cmd.Context()
		from, err := source.openTarget(ctx, io, args[0])
		if err != nil {
			return failed(err)
		}
		try := func(cluster uuid.UUID) error {
			catalog, err := from.choose(ctx, io, choice{name: source.history, cluster: cluster, until: until})
			if err != nil {
				return err
			}
			state, err := verifyArchive(ctx, io, catalog, until, all)
			if err != nil {
				return err
			}
			return writeTrial(io, format, catalog.History, state)
		}
		if source.history != "" || until != (archive.Until{}) {
			return failed(try(own))
		}
		for _, cluster := range from.clustersToTry(own) {
			err = errors.Join(err, try(cluster))
		}
		return failed(err)
	}
	source.register(verify.Flags())
	verify.Flags().StringVar(&cluster, "cluster-id", "", "`UUID` of the cluster to try if TARGET has several (default: all)")
	verify.Flags().BoolVar(&all, "all", false, "also read every object that older moments need")
	verify.Flags().BoolVar(&yields, "give-way", false, "run at a low priority, and be killed first if memory runs out")
	verify.Flags().StringVarP(&output, "output", "o", "table", "output `format`: table, json or csv")
	cmd := &cobra.Command{Use: "archive", Short: "Check an archive"}
	cmd.AddCommand(verify)
	return cmd
}

// verifyArchive makes a trial restore. Damage fails it, even if the restore found a way around.
func verifyArchive(ctx context.Context, io stdio, catalog *archive.Catalog, until archive.Until, all bool) (*fsm.Copy, error) {
	state, err := replay.Restore(ctx, catalog, replay.Options{Until: until, Progress: sayProgress(io, "")})
	if err == nil && all {
		err = catalog.CheckAll(ctx)
	}
	if err != nil {
		return nil, err
	}
	sayDamage(io, catalog)
	if slices.ContainsFunc(catalog.Damage, func(d *archive.DamagedError) bool { return !errors.Is(d, store.ErrCold) }) {
		return nil, errors.New("the requested moment can be restored, but the archive is damaged: " +
			"delete the damaged objects, and restart the archiver")
	}
	if until == (archive.Until{}) {
		if err := catalog.RecordTrial(ctx, time.Now(), replay.PointOf(state.Point())); err != nil {
			fmt.Fprintf(io.err, "warning: the good trial was not recorded, so metrics will not show it: %v\n", err)
		}
	}
	return state, nil
}

func sayDamage(io stdio, catalog *archive.Catalog) {
	for _, d := range catalog.Damage {
		fmt.Fprintln(io.err, d.Finding())
	}
}

func writeTrial(io stdio, format render.Format, history archive.History, state *fsm.Copy) error {
	point := state.Point()
	view := struct {
		Sound    bool   `json:"sound"`
		History  string `json:"history"`
		Time     string `json:"time"`
		Sequence uint64 `json:"sequence"`
		Index    uint64 `json:"index"`
		Accounts uint64 `json:"accounts"`
		Digest   string `json:"digest"`
	}{true, history.String(), timetext.Format(point.LogTime), point.Journal.Sequence, point.Index, 0, point.Digest.String()}
	_, view.Accounts = state.Counts()
	g := &render.Grid{Columns: []render.Column{
		{Name: "time"}, {Name: "sequence", Right: true}, {Name: "index", Right: true}, {Name: "accounts", Right: true}, {Name: "digest"},
	}}
	g.Add(view.Time, fmt.Sprint(view.Sequence), fmt.Sprint(view.Index), fmt.Sprint(view.Accounts), view.Digest)
	if err := render.Write(io.out, format, g, view); err != nil || format != render.Table {
		return err
	}
	_, err := fmt.Fprintln(io.out, "sound: every checksum, the journal's chain, the digest, and the books of every ledger sum to zero")
	return err
}
