package main

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tools/bench/prepaid"
)

// prepaidCommand returns the command that measures grants, allowances and budgets.
func prepaidCommand(io stdio) *cobra.Command {
	var o benchOptions
	var accounts, keys int
	var before time.Duration
	cmd := &cobra.Command{
		Use:   "prepaid rates|midnight",
		Short: "Measure grants and budgets beside plain accounts, or very many allowances that renew at once",
		Long:  "Starts a cluster of its own. It is built from the module's tree, which must hold the working directory.",
		Args:  cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs), ValidArgs: []string{"rates", "midnight"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.check(); err != nil {
				return err
			}
			if accounts < 1 || keys < 1 {
				return errors.New("--accounts and --keys: want at least 1")
			}
			err := onPrepaidCluster(cmd.Context(), o, testcluster.Options{Members: 3}, io, func(c *prepaid.Cluster) error {
				if args[0] == "midnight" {
					return c.Midnight(cmd.Context(), accounts, before)
				}
				return c.Rates(cmd.Context(), keys, o.rounds, o.duration)
			})
			if err != nil {
				return &failedError{err}
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.dir, "dir", "", "a `directory` on the disk to measure (default: a temporary one under the working directory)")
	f.IntVar(&o.rounds, "rounds", 5, "rates: turns that each workload has")
	f.DurationVar(&o.duration, "duration", 2*time.Second, "rates: time of each turn")
	f.IntVar(&keys, "keys", 100_000, "rates: keys of the large organisation")
	f.IntVar(&accounts, "accounts", 1_000_000, "midnight: accounts that renew")
	f.DurationVar(&before, "before", time.Minute, "midnight: how long callers pay before it")
	return cmd
}

// reportsCommand returns the command that measures reports and usage.
func reportsCommand(io stdio) *cobra.Command {
	var o benchOptions
	var entries int
	var priced bool
	cmd := &cobra.Command{
		Use:   "reports",
		Short: "Measure a month's report beside an export of its entries, and the usage of a busy account",
		Long:  "Starts a member of its own. It is built from the module's tree, which must hold the working directory.",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if entries < 1000 || o.rounds < 1 {
				return errors.New("want at least 1000 for --entries, and at least 1 for --rounds")
			}
			err := onPrepaidCluster(cmd.Context(), o, prepaid.ForReports, io, func(c *prepaid.Cluster) error {
				if priced {
					return c.Revenue(cmd.Context(), entries/10, entries, o.rounds)
				}
				return c.Reports(cmd.Context(), entries/10, entries, o.rounds)
			})
			if err != nil {
				return &failedError{err}
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.dir, "dir", "", "a `directory` on the disk to measure (default: a temporary one under the working directory)")
	f.IntVar(&o.rounds, "rounds", 3, "turns that the export and the report have")
	f.IntVar(&entries, "entries", 10_000_000, "entries of the month. There are a tenth as many accounts, and one has a hundredth of them")
	f.BoolVar(&priced, "priced", false, "give each account a grant with a price, and measure the revenue report beside the report")
	return cmd
}

func onPrepaidCluster(
	ctx context.Context, o benchOptions, shape testcluster.Options, io stdio, measure func(*prepaid.Cluster) error,
) (err error) {
	dir, remove, err := benchDir(o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, remove()) }()
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	c, err := prepaid.Start(ctx, dir, shape, io.out)
	if err != nil {
		return err
	}
	return errors.Join(measure(c), c.Close())
}
