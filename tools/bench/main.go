// Command ballastbench makes the tables of docs/performance.md. Package driver says how a benchmark
// is written.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/tools/bench/callers"
	"github.com/ballastdb/ballast/tools/bench/catchup"
	"github.com/ballastdb/ballast/tools/bench/compare"
	"github.com/ballastdb/ballast/tools/bench/failover"
	"github.com/ballastdb/ballast/tools/bench/features"
	"github.com/ballastdb/ballast/tools/bench/kinds"
	"github.com/ballastdb/ballast/tools/bench/outgrown"
	"github.com/ballastdb/ballast/tools/bench/overload"
	"github.com/ballastdb/ballast/tools/bench/prepaid"
	"github.com/ballastdb/ballast/tools/bench/storage"
	"github.com/ballastdb/ballast/tools/bench/tails"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := command().ExecuteContext(ctx)
	stop()
	if err != nil {
		os.Exit(1)
	}
}

func command() *cobra.Command {
	cmd := &cobra.Command{
		Use:          "ballastbench",
		Short:        "Measure Ballast on this machine, beside other builds and other databases",
		SilenceUsage: true,
	}
	cmd.AddCommand(
		callers.Command(),
		catchup.Distance(),
		catchup.Stall(),
		catchup.Storm(),
		compare.Command(),
		compare.Script(),
		failover.Command(),
		failover.Elections(),
		failover.SickLeader(),
		features.Command(),
		kinds.Command(),
		outgrown.Command(),
		overload.Command(),
		prepaid.Charges(),
		prepaid.Rates(),
		prepaid.Reports(),
		storage.History(),
		storage.Readers(),
		storage.Memory(),
		storage.Snapshots(),
		tails.Command(),
	)
	return cmd
}
