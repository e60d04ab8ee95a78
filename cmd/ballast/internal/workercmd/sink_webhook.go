package workercmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/webhook"
)

const sinkWebhookHelp = `Send entries to a URL, signed as Standard Webhooks specifies: at least once, and in order for each account,
unless renewals are separate. The cluster keeps the position under --name, so you can start the same command on any machine.
Give each receiver its own name.

Without --kind it sends low_balance, cap_alert, allowance_alert, grant_ending, grant_expired, top_up_succeeded,
top_up_declined and top_up_held_back.`

var defaultWebhookKinds = []string{
	"low_balance", "cap_alert", "allowance_alert", "grant_ending", "grant_expired", "top_up_succeeded", "top_up_declined", "top_up_held_back",
}

func newSinkWebhookCommand(a *cli.App) *cobra.Command {
	sink := eventFlags{kind: workerkind.Webhook, defaultKinds: defaultWebhookKinds}
	receiver := endpointFlags{urlFlag: "url", variable: "BALLAST_WEBHOOK_SECRET", getenv: a.Getenv}
	var config webhook.Config
	var separateRenewals bool
	cmd := &cobra.Command{
		Use:     "webhook --name NAME --url URL",
		Short:   "Send entries to your service as webhooks",
		Long:    sinkWebhookHelp,
		Example: "  ballast sink webhook --name mail --url https://shop.example/events \\\n    --separate-renewals",
		Args:    cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := sink.parse(a, cmd.Flags(), workers.Route{Addresses: []string{receiver.url}}, checkWebhookFlags(&config)); err != nil {
			return err
		}
		var renewals *eventFlags
		if separateRenewals {
			if renewals, err = splitRenewals(&sink); err != nil {
				return err
			}
		}
		if config.Endpoint, err = receiver.endpoint(sink.config.Logger); err != nil {
			return err
		}
		defer config.Endpoint.Close()
		return a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
			if renewals != nil {
				return runWithRenewals(ctx, a, c, &sink, renewals, config)
			}
			return sink.run(ctx, a, c, func(ctx context.Context, feed workers.Feed) error {
				return sendWebhooks(ctx, feed, sink.config, config)
			})
		})(cmd, args)
	}
	flags := cmd.Flags()
	sink.addFlags(flags)
	receiver.addFlags(flags, "`URL` that gets the events")
	flags.BoolVar(&separateRenewals, "separate-renewals", false, "let urgent events overtake expiries and renewals")
	flags.IntVar(&config.Concurrency, "concurrency", 8, "how many requests may be in flight")
	durationflag.Var(flags, &config.Timeout, "request-timeout", 15*time.Second, "how long the receiver may take")
	durationflag.Var(flags, &config.GiveUpAfter, "give-up-after", time.Hour, "how long one rejected event may hold up its account")
	cli.MarkRare(flags, "docs/guides/webhooks.md",
		"authorization-file", "allow-http", "concurrency", "request-timeout", "give-up-after", "lease")
	return cmd
}

func sendWebhooks(ctx context.Context, feed workers.Feed, sink workers.SinkConfig, config webhook.Config) error {
	config.SinkConfig = sink
	return cli.OperatorError(webhook.Run(ctx, feed, config))
}

func checkWebhookFlags(c *webhook.Config) error {
	switch {
	case c.Timeout <= 0:
		return cli.Usagef("--request-timeout %s: it must be above 0", c.Timeout)
	case c.GiveUpAfter < time.Second:
		return cli.Usagef("--give-up-after %s: it must be at least 1s", c.GiveUpAfter)
	}
	return checkConcurrency(c.Concurrency)
}
