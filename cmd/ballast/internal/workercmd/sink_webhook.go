package workercmd

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/pgsink"
	"github.com/ballastdb/ballast/workers/webhook"
)

const sinkWebhookHelp = `Send entries to a URL, signed as Standard Webhooks specifies: at least once, and in order for each account.
The cluster keeps the position under --name, so you can start the same command on any machine. Give each receiver its own name.

Without --kind it sends low_balance, cap_alert, allowance_alert, grant_ending, grant_expired, top_up_succeeded
and top_up_declined.`

var defaultWebhookKinds = []string{
	"low_balance", "cap_alert", "allowance_alert", "grant_ending", "grant_expired", "top_up_succeeded", "top_up_declined",
}

// webhookFlags are the flags of ballast sink webhook.
type webhookFlags struct {
	config   webhook.Config
	receiver endpointFlags
	kinds    []string
	ledger   string
	after    uint64
	status   string
}

func newSinkWebhookCommand(a *cli.App) *cobra.Command {
	f := webhookFlags{receiver: endpointFlags{urlFlag: "url", variable: "BALLAST_WEBHOOK_SECRET"}}
	cmd := &cobra.Command{
		Use:     "webhook --name NAME --url URL",
		Short:   "Send entries to your service as webhooks",
		Long:    sinkWebhookHelp,
		Example: "  ballast sink webhook --name mail --url https://shop.example/events",
		Args:    cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("after") {
			f.config.After = &f.after
		}
		filter, err := f.filter()
		if err = cmp.Or(f.check(), err); err != nil {
			return err
		}
		f.config.Logger = hclog.New(&hclog.LoggerOptions{Name: "webhook", Output: a.Err})
		if f.config.Endpoint, err = f.receiver.endpoint(f.config.Logger); err != nil {
			return err
		}
		defer f.config.Endpoint.Close()
		return a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
			return runWebhookSink(ctx, a, filteredFeed{c, filter}, f.config, f.status)
		})(cmd, args)
	}
	flags := cmd.Flags()
	flags.StringVar(&f.config.Name, "name", "", "`name` under which the cluster keeps the position")
	f.receiver.addFlags(flags, "`URL` that gets the events")
	flags.StringSliceVar(&f.kinds, "kind", nil, "send this `kind` of entry, or all; can be repeated")
	flags.Var(cli.NotEmpty(&f.ledger), "ledger", "only entries of this `ledger`")
	flags.Uint64Var(&f.after, "after", 0, "a new sink starts after this `entry` (default: the newest)")
	flags.StringVar(&f.status, "status-address", "", "answer /status and /metrics at this `host:port`")
	flags.IntVar(&f.config.Concurrency, "concurrency", 8, "how many requests may be in flight")
	quantity.DurationVar(flags, &f.config.Timeout, "request-timeout", 15*time.Second, "how long the receiver may take")
	quantity.DurationVar(flags, &f.config.GiveUpAfter, "give-up-after", time.Hour, "how long one rejected event may hold up its account")
	quantity.DurationVar(flags, &f.config.Lease, "lease", 15*time.Second, "how long another process waits before it takes over")
	cli.MarkRare(flags, "docs/guides/webhooks.md", "allow-http", "concurrency", "request-timeout", "give-up-after", "lease")
	return cmd
}

func (f *webhookFlags) check() error {
	switch c := &f.config; {
	case c.Name == "":
		return cli.Usagef("--name is missing: choose one for this receiver, such as --name mail. The cluster keeps the position under it")
	case c.Timeout <= 0:
		return cli.Usagef("--request-timeout %s: it must be above 0", c.Timeout)
	case c.GiveUpAfter < time.Second:
		return cli.Usagef("--give-up-after %s: it must be at least 1s", c.GiveUpAfter)
	}
	return cmp.Or(checkConcurrency(f.config.Concurrency), checkLease(f.config.Lease))
}

func (f *webhookFlags) filter() (filter *ballastv1.WatchFilter, err error) {
	filter = &ballastv1.WatchFilter{Ledger: f.ledger}
	switch {
	case f.kinds == nil:
		filter.Kinds, err = cli.ParseKinds(defaultWebhookKinds)
	case len(f.kinds) == 0:
		err = cli.Usagef("--kind is empty: name a kind, or all")
	case !slices.Equal(f.kinds, []string{"all"}):
		filter.Kinds, err = cli.ParseKinds(f.kinds)
	}
	return filter, err
}

func runWebhookSink(ctx context.Context, a *cli.App, cluster filteredFeed, config webhook.Config, statusAddress string) error {
	if err := cluster.checkLedger(ctx); err != nil {
		return err
	}
	var handler pgsink.StatusHandler
	config.Report = func(s webhook.Status) {
		handler.Set(pgsink.Status{
			Position: s.Position, Newest: s.Newest, At: s.Heard, Waiting: s.Waiting, LastError: s.LastError, LastErrorAt: s.LastErrorAt,
			Standby: s.Standby,
			Webhook: &pgsink.WebhookStatus{
				Name: config.Name, Standby: s.Standby, Pending: s.Pending, Failed: s.Failed, Delivered: s.Delivered, Errors: s.Errors,
			},
		})
	}
	config.Report(webhook.Status{})
	if statusAddress != "" {
		done, err := serveStatus(&handler, statusAddress)
		if err != nil {
			return err
		}
		defer done()
	}
	return workers.Run(ctx, cluster, workers.Worker{
		Kind: workerkind.Webhook, Name: config.Name, Logger: config.Logger,
		Certificate: a.Cert,
		State:       func() workers.State { return sinkState(handler.Status()) },
		Work:        func(ctx context.Context) error { return sinkError(webhook.Run(ctx, cluster, config)) },
	})
}

// filteredFeed adapts the client library to a webhook sink.
type filteredFeed struct {
	*client.Client
	filter *ballastv1.WatchFilter
}

// Follow implements webhook.Cluster.
func (f filteredFeed) Follow(ctx context.Context, after client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	return f.Watch(ctx, client.From(after), client.WithFilter(f.filter), client.WithHeartbeat(time.Second))
}

// checkLedger refuses a misspelt ledger, with which the position would pass every event. It
// asks even if no ledger is named, so that a wrong address or certificate shows at the start.
func (f filteredFeed) checkLedger(ctx context.Context) error {
	name := f.filter.GetLedger()
	ledgers, err := f.Ledgers(ctx)
	if err == nil && name != "" && !slices.ContainsFunc(ledgers, func(l *ballastv1.Ledger) bool { return l.GetName() == name }) {
		return cli.Usagef("--ledger %q: there is no such ledger. ballast ledger list shows them", name)
	}
	return err
}
