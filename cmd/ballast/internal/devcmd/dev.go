// Package devcmd has ballast dev, which runs a cluster on one machine, and ballast bench.
package devcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/devcluster"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
)

const devHelp = `Run a cluster of real members on this machine. The first run creates it, later runs continue with its data.
Ctrl-C stops it.

Member 1 answers clients on port 7401, other members on 7411, operators on 7421, HTTP on 7431 and Redis clients on 7441;
member 2 on the next ports; and so on.

For your own tests, see docs/recipes/testing.md. With -o json, the only output is one line when the cluster is ready.`

const devWarning = `WARNING: this cluster listens on all interfaces, without TLS or passwords.
Anyone who reaches its ports can move money and change the cluster.
Publish them only to your own machine, as in: -p 127.0.0.1:7431:7431
`

// NewDevCommand returns "ballast dev".
func NewDevCommand(a *cli.App, runWorkers RunWorkers) *cobra.Command {
	config := devcluster.Config{}
	beside := companions{runWorkers: runWorkers}
	var noRestart, temporary bool
	var clock string
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "Run a test cluster on this machine",
		Long:  devHelp,
		Example: "  ballast dev\n  ballast dev --workers workers.toml\n  ballast dev --dir /tmp/five --port 7500 --nodes 5\n" +
			"  ballast dev --temp --port 0 --nodes 1 --clock 2027-01-01 -o json",
		Args: cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		flags := cmd.Flags()
		for name, field := range map[string]*int{"port": &config.Shape.Port, "nodes": &config.Shape.Nodes} {
			switch {
			case !flags.Changed(name):
				*field = 0 // keep the value with which the cluster was made, or use the default
			case name == "port" && *field == 0:
				config.FreePorts = true
			case *field < 1:
				return cli.Usagef("--%s %d: it must be 1 or more", name, *field)
			}
		}
		switch {
		case !flags.Changed("non-voters"):
			config.Shape.NonVoters = -1
		case config.Shape.NonVoters < 0:
			return cli.Usagef("--non-voters %d: it must be 0 or more", config.Shape.NonVoters)
		}
		if config.ListenHost != "" {
			ip := net.ParseIP(config.ListenHost)
			if !ip.IsUnspecified() { // the members must still reach each other on loopback
				return cli.Usagef("--listen %s: expected 0.0.0.0 or ::, which mean all interfaces", config.ListenHost)
			}
			if !config.TLS {
				fmt.Fprint(a.Err, devWarning)
			}
		}
		if flags.Changed("clock") {
			var err error
			if config.Clock, err = parseTestTime(clock); err != nil {
				return err
			}
		}
		if err := beside.prepare(a); err != nil {
			return err
		}
		config.Restart = !noRestart
		ctx, stop := context.WithCancel(cmd.Context())
		defer stop()
		if os.Getenv(devcluster.StopOnEOF) == "1" {
			stopOnEOF(a.In, stop)
		}
		if !temporary {
			return runDev(ctx, a, config, beside, "the data stay in "+config.Dir)
		}
		if flags.Changed("dir") {
			return cli.Usagef("Give --temp or --dir, not both. --temp makes a directory of its own and removes it at the end.")
		}
		return temporaryDev(ctx, a, config, beside)
	}
	flags := cmd.Flags()
	flags.StringVar(&config.Dir, "dir", ".ballast-dev", "`directory` for the data")
	flags.IntVar(&config.Shape.Port, "port", devcluster.DefaultPort, "base `port`: all other ports follow from it; 0 finds free ones")
	flags.IntVar(&config.Shape.Nodes, "nodes", devcluster.DefaultNodes, "number of voters")
	flags.IntVar(&config.Shape.NonVoters, "non-voters", 0, "number of members without a vote")
	flags.StringVar(&config.ListenHost, "listen", "", "in a container: listen on the `host` 0.0.0.0")
	flags.BoolVar(&config.TLS, "tls", false, "require TLS and tokens, and print the variables for callers")
	flags.StringVar(&clock, "clock", "", "stop the cluster's clock at this `time`; see ballast clock advance")
	flags.BoolVar(&temporary, "temp", false, "use a new directory, and remove it at the end")
	flags.BoolVar(&noRestart, "no-restart", false, "do not restart members that die")
	flags.BoolVar(&beside.topUps, "top-ups", false, "charge for top-ups with a simulated payment processor")
	flags.StringVar(&beside.workers, "workers", "", "also run the archive, top-ups and sinks of this `file`")
	return cmd
}

// stopOnEOF calls stop when the input ends. The kernel closes a pipe however its writer dies, so
// the cluster does not outlive the test that started it.
func stopOnEOF(in io.Reader, stop func()) {
	// The readers of the output have died too. A message to them must not end this process before
	// it has removed the data.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	go func() {
		_, _ = io.Copy(io.Discard, in) // an error ends the input too
		stop()
	}()
}

// parseTestTime parses the value of --clock.
func parseTestTime(text string) (time.Time, error) {
	at, err := cli.ParseLogTime("--clock", text)
	if err == nil && (at.UnixNano() < limits.EarliestTestTime || at.UnixNano() > limits.LatestTestTime) {
		err = cli.Usagef("--clock %s: a test clock can only show the years 2000 to 2099", text)
	}
	return at, err
}

// temporaryDev runs a cluster in a new directory, and removes that at the end.
func temporaryDev(ctx context.Context, a *cli.App, config devcluster.Config, beside companions) (err error) {
	if config.Dir, err = os.MkdirTemp("", "ballast-dev-"); err != nil {
		return err
	}
	return errors.Join(runDev(ctx, a, config, beside, "the data are removed"), os.RemoveAll(config.Dir))
}

// runDev runs a cluster until ctx ends. afterwards says what becomes of its data.
func runDev(ctx context.Context, a *cli.App, config devcluster.Config, beside companions, afterwards string) error {
	var err error
	if config.Program, err = cli.FindDaemon(); err != nil {
		return err
	}
	messages := a.Out
	if a.Format == render.JSON {
		messages = a.Err
	}
	var speaking sync.Mutex
	config.Tell = func(text string) {
		speaking.Lock()
		defer speaking.Unlock()
		fmt.Fprintln(messages, text)
	}
	config.Tell(fmt.Sprintf("starting the cluster in %s", config.Dir))
	cluster, err := devcluster.Start(ctx, config)
	if ctx.Err() != nil {
		if err == nil {
			cluster.Stop()
		}
		config.Tell("stopped")
		return nil
	}
	if err != nil {
		return err
	}
	if a.Format != render.JSON {
		config.Tell(welcome(ctx, a, cluster))
	} else if err := json.NewEncoder(a.Out).Encode(newReadyView(cluster)); err != nil {
		cluster.Stop()
		return err
	}
	stopCharging := func() {}
	if beside.topUps {
		if stopCharging, err = chargeSimulated(ctx, cluster.Client(), config.Tell); err != nil {
			cluster.Stop()
			return err
		}
		config.Tell("top-ups are charged at a simulated processor: no card is charged, some are declined or get no answer")
	}
	err = beside.awaitEnd(ctx, a, cluster, config.Tell)
	stopCharging()
	config.Tell("stopping all members")
	cluster.Stop()
	config.Tell("stopped; " + afterwards)
	return err
}

// welcome says where the cluster is and what to try next.
func welcome(ctx context.Context, a *cli.App, cluster *devcluster.Cluster) string {
	var text strings.Builder
	endpoints := strings.Join(cluster.Endpoints(), ",")
	fmt.Fprintf(&text, "\nendpoints: %s\n", endpoints)
	for _, m := range cluster.Members() {
		role := "voter"
		switch {
		case m.Name == cluster.Leader():
			role = "leader"
		case !m.Voter:
			role = "non-voter"
		}
		fmt.Fprintf(&text, "%-6s  %-9s  clients %s  members %s  operators %s  HTTP %s  Redis %s  log %s\n", m.Name, role,
			m.ClientAddress, m.MemberAddress, m.OperatorAddress, m.HTTPAddress, m.RedisAddress, m.LogFile())
	}
	fmt.Fprintf(&text, "%s leads\n", cluster.Leader())
	fmt.Fprintf(&text, "console: %s/console/\n", cluster.URLs()[0])
	if at := cluster.TestTime(); !at.IsZero() {
		fmt.Fprintf(&text, "the test clock stands at %s until you move it with: ballast clock advance 14d\n", timetext.Words(at.UnixNano()))
	}
	program, commands := programName(), suggestions(ctx, a, cluster.Client())
	if operatorEnv, programEnv := variables(cluster); operatorEnv != nil {
		text.WriteString("\nfor your program, with a writer's token:\n" + exports(programEnv))
		text.WriteString("\ntry as an operator, in a separate terminal:\n" + exports(operatorEnv))
		commands = append(commands, "token create shop --role charger --refund-within 24h")
	} else {
		if endpoints != cli.DefaultEndpoints || os.Getenv("BALLAST_ENDPOINTS") != "" {
			program += " --endpoints " + endpoints
			addresses := map[string]string{"BALLAST_ENDPOINTS": endpoints, "BALLAST_URL": strings.Join(cluster.URLs(), ",")}
			text.WriteString("\nfor your program:\n" + exports(addresses))
		}
		text.WriteString("\ntry, in another terminal:\n")
	}
	for _, command := range commands {
		fmt.Fprintf(&text, "  %s %s\n", program, command)
	}
	text.WriteString("\nCtrl-C stops all members\n")
	return text.String()
}

// programName returns the name by which the user called this program.
func programName() string {
	if len(os.Args) > 0 && strings.Contains(os.Args[0], "/") {
		return cli.ShellWord(os.Args[0])
	}
	return "ballast"
}

// suggestions returns three commands that work when pasted. If the store is empty, they fill it.
func suggestions(ctx context.Context, a *cli.App, c *client.Client) []string {
	ledgers, err := c.Ledgers(ctx)
	if err == nil && len(ledgers) > 0 {
		return []string{"ledger list", "account list", "status"}
	}
	return []string{"ledger create usd --asset USD --scale 2", "account create alice --ledger usd", "credit alice 100.00"}
}

// chargeSimulated pays top-ups through a simulated payment processor until it is stopped.
func chargeSimulated(ctx context.Context, c *client.Client, tell func(string)) (stop func(), err error) {
	worker, err := topup.New(topup.Config{
		Store: c, Name: "ballast dev", Priced: true,
		Processor: verboseProcessor{topup.NewSimulated(topup.SimulatedConfig{DeclinePercent: 10, LostPercent: 5, AnswerLostPercent: 5}), tell},
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		worker.Run(ctx)
	}()
	return func() {
		cancel()
		<-ended
	}, nil
}

// verboseProcessor is a simulated processor that reports what it does.
type verboseProcessor struct {
	*topup.Simulated
	tell func(string)
}

func (p verboseProcessor) Charge(ctx context.Context, c topup.Charge) (topup.Outcome, error) {
	outcome, err := p.Simulated.Charge(ctx, c)
	became := map[topup.Status]string{topup.Succeeded: "charged", topup.Declined: "declined", topup.Unknown: "no answer"}[outcome.Status]
	money := amount.Format(c.Amount, c.Scale)
	if c.Credit != 0 {
		money = amount.Format(c.Credit, c.CreditScale) + " for " + money + " " + c.Currency
	}
	p.tell(fmt.Sprintf("simulated processor: top-up %s of account %q, %s: %s", c.ID, c.Account, money, became))
	return outcome, err
}
