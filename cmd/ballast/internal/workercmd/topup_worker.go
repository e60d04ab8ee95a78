package workercmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/workers/topups"
	"github.com/ballastdb/ballast/workers/webhook"
)

const topUpWorkerHelp = `Lease the top-ups that are due, have your service charge them, and settle them. It sends signed requests to
URL/charge and URL/lookup. It runs until you stop it. You can kill it at any moment, and run several side by side.
docs/guides/topup-worker.md describes the two handlers.`

// NewTopUpWorkerCommand returns "ballast topup worker".
func NewTopUpWorkerCommand(a *cli.App) *cobra.Command {
	processor := endpointFlags{urlFlag: "processor", variable: "BALLAST_PROCESSOR_SECRET", getenv: a.Getenv}
	var config topup.Config
	var statusAddress string
	cmd := &cobra.Command{
		Use:     "worker --processor URL",
		Short:   "Charge for top-ups through your own service",
		Long:    topUpWorkerHelp,
		Example: "  ballast topup worker --processor https://shop.example/pay --secret-file key",
		Args:    cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		config.Logger = hclog.New(&hclog.LoggerOptions{Name: "topup", Output: a.Err})
		endpoint, err := processor.endpoint(config.Logger)
		if err = cmp.Or(err, checkConcurrency(config.Concurrency), checkLease(config.Lease)); err != nil {
			return err
		}
		defer endpoint.Close()
		host, _ := os.Hostname() // only people read it
		config.Name = cmp.Or(config.Name, fmt.Sprintf("%.50s/%d", host, os.Getpid()))
		if len(config.Name) > limits.Holder {
			return cli.Usagef("--name has %d bytes, but the limit is %d", len(config.Name), limits.Holder)
		}
		config.Processor = webhook.Processor{Endpoint: endpoint, Logger: config.Logger}
		return a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
			return runWorker(ctx, a, c, config, statusAddress)
		})(cmd, args)
	}
	flags := cmd.Flags()
	processor.addFlags(flags, "base `URL` of your handlers")
	flags.StringVar(&config.Name, "name", "", "this worker's `name`, for people (default: host and process)")
	flags.IntVar(&config.Concurrency, "concurrency", 8, "how many charges may be in flight")
	flags.StringVar(&statusAddress, "status-address", "", "answer /status and /metrics at this `host:port`")
	durationflag.Var(flags, &config.Lease, "lease", 50*time.Second, "how long no other worker gets a top-up; handlers have 3/4 of it")
	return cmd
}

// checkLease checks the flag --lease.
func checkLease(lease time.Duration) error {
	if lease < time.Second || lease > time.Hour {
		return cli.Usagef("--lease %s: it must be 1s to 1h", lease)
	}
	return nil
}

// runWorker works until ctx ends, or until the cluster refuses this caller.
func runWorker(ctx context.Context, a *cli.App, c *client.Client, config topup.Config, statusAddress string) error {
	if _, err := c.CommittedIndex(ctx); err != nil { // so that a wrong address or certificate shows at the start
		return err
	}
	worker, err := topups.New(c, config)
	if err != nil {
		return err
	}
	stop, err := cli.ServeStatus(statusAddress, worker.Handler())
	if err != nil {
		return err
	}
	defer stop()
	return worker.Run(ctx, a.Cert)
}
