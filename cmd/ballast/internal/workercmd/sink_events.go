package workercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

// eventFlags are the flags of every sink that sends entries as events.
type eventFlags struct {
	// kind is the kind of worker. defaultKinds are the entries that it sends without --kind.
	kind         string
	defaultKinds []string

	name    string
	config  workers.SinkConfig
	filter  ballastv1.WatchFilter
	kinds   []string
	ledgers []string
	after   uint64
	status  string

	// except and bursts are for workers.Feed and workers.Worker.
	except []ballastv1.EntryKind
	bursts bool
}

func (f *eventFlags) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&f.name, "name", "", "`name` under which the cluster keeps the position")
	flags.StringSliceVar(&f.kinds, "kind", nil, "send this `kind` of entry, or all; can be repeated")
	flags.StringArrayVar(&f.ledgers, "ledger", nil, "only entries of this `ledger`; can be repeated")
	flags.Uint64Var(&f.after, "after", 0, "a new sink starts after this `entry` (default: the newest)")
	flags.StringVar(&f.status, "status-address", "", "answer /status and /metrics at this `host:port`")
	durationflag.Var(flags, &f.config.Lease, "lease", 15*time.Second, "how long another process waits before it takes over")
}

// parse completes the configuration and the filter. target is the route without the filter, and own
// is the error of the sink's own flags.
func (f *eventFlags) parse(a *cli.App, flags *pflag.FlagSet, target workers.Route, own error) (err error) {
	if slices.Contains(f.ledgers, "") {
		return cli.Usagef("--ledger is empty: name a ledger, or leave the flag out")
	}
	if f.name == "" {
		return cli.Usagef("--name is missing: choose one for this receiver, such as --name mail. The cluster saves the sink's position " +
			"under that name")
	}
	if err := workerkind.CheckSinkName(f.kind, f.name); err != nil {
		return cli.CodeError{Code: cli.ExitFailed, Err: fmt.Errorf("name: %w, found %q", err, f.name)}
	}
	f.config.Name = workerkind.Record(f.kind, f.name)
	if flags.Changed("after") {
		f.config.After = &f.after
	}
	f.config.Logger = hclog.New(&hclog.LoggerOptions{Name: f.kind, Output: a.Err})
	if len(f.ledgers) == 1 { // a member can select only one ledger
		f.filter.Ledger = f.ledgers[0]
	}
	if f.kinds == nil {
		f.kinds = f.defaultKinds
	}
	switch {
	case len(f.kinds) == 0:
		err = cli.Usagef("--kind is empty: name a kind, or all")
	case !slices.Equal(f.kinds, []string{"all"}):
		f.filter.Kinds, err = cli.ParseKinds(f.kinds)
	}
	target.Kinds, target.Ledgers = f.filter.Kinds, f.ledgers
	f.config.Route = target
	return cmp.Or(own, checkLease(f.config.Lease), err)
}

// run runs work as a worker.
func (f *eventFlags) run(ctx context.Context, a *cli.App, c *client.Client, work func(context.Context, workers.Feed) error) error {
	if err := checkLedgers(ctx, c, f.ledgers); err != nil {
		return err
	}
	var monitor workers.SinkMonitor
	f.config.Report = monitor.Set
	monitor.Set(f.config.FirstStatus())
	stop, err := cli.ServeStatus(f.status, monitor.Handler())
	if err != nil {
		return err
	}
	defer stop()
	return workers.Run(ctx, c, workers.Worker{
		Kind: f.kind, Name: f.name, Logger: f.config.Logger, Certificate: a.Cert, State: monitor.State, Bursts: f.bursts,
		Work: func(ctx context.Context) error {
			return work(ctx, workers.Feed{Client: c, Filter: &f.filter, Ledgers: f.ledgers, Except: f.except})
		},
	})
}

// checkLedgers refuses a misspelt ledger, with which the position would pass every event. It
// asks even if no ledger is named, so that a wrong address or certificate shows at the start.
func checkLedgers(ctx context.Context, c *client.Client, names []string) error {
	ledgers, err := c.Ledgers(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.ContainsFunc(ledgers, func(l *ballastv1.Ledger) bool { return l.GetName() == name }) {
			return cli.Usagef("--ledger %q: there is no such ledger. ballast ledger list shows the ledgers", name)
		}
	}
	return nil
}
