package clustercmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/clusterapply"
	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/runas"
)

// applier is what cluster apply and cluster restore share.
type applier struct {
	a           *cli.App
	options     clusterapply.Options
	yes, dryRun bool
	answers     *bufio.Reader
	// done means that all steps have succeeded, whatever the doctor finds.
	done bool
}

// applyView is the result in JSON.
type applyView struct {
	Changed bool                `json:"changed"`
	Steps   []clusterapply.Step `json:"steps"`
	Doctor  *doctorView         `json:"doctor,omitempty"`
}

func newApplier(a *cli.App, cmd *cobra.Command) *applier {
	p := &applier{a: a, answers: bufio.NewReader(a.In)}
	flags := cmd.Flags()
	flags.Var(cli.NotEmpty(&p.options.Package), "package", "the .deb or .rpm `file` that all hosts must have")
	flags.BoolVar(&p.yes, "yes", false, "do not ask")
	flags.BoolVar(&p.dryRun, "dry-run", false, "check the hosts, and only show the steps")
	flags.StringVar(&p.options.SSHUser, "ssh-user", "", "`user` on the hosts (default: as ssh is configured)")
	flags.StringVar(&p.options.SSHConfig, "ssh-config", "", "`file` for ssh to read instead of ~/.ssh/config")
	flags.StringSliceVar(&p.options.Overwrite, "overwrite", nil, "replace this `revision`, which another copy of the plan has installed")
	flags.StringSliceVar(&p.options.Readmit, "readmit", nil, "`identity` whose withdrawal may be lifted, such as operator/anna")
	cli.MarkRare(flags, "docs/operating/plans.md", "ssh-config", "overwrite", "readmit")
	return p
}

func newClusterApplyCommand(a *cli.App) *cobra.Command {
	var consent clusterapply.Consent
	cmd := &cobra.Command{
		Use:   "apply DIR [--package FILE]",
		Short: "Make the hosts match a plan, over SSH",
		Long: "Install, form, configure or upgrade the cluster of the plan in DIR, and renew its certificates. " +
			"It checks the hosts, shows its steps, and asks. " +
			"It restarts one member at a time, and waits for each up to --timeout (here 5m by default). " +
			"You can interrupt it and repeat the command.",
		Example: "  ballast cluster apply plan --package ballast_*.deb",
		Args:    cli.Args("DIR"),
	}
	p := newApplier(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return p.run(cmd, args[0], func(ctx context.Context, r *clusterapply.Run) error {
			err := r.PlanChanges(ctx, consent)
			switch doubt := errors.Is(err, clusterplan.ErrMayHaveRun); {
			case p.dryRun && (doubt || errors.Is(err, clusterapply.ErrRemoval)):
				a.Note("warning: %v", err)
				return nil
			case doubt && !p.yes:
				a.Note("%v", err)
				consent.NewOn = p.ask(ctx, "Or type that date here, if the cluster is new: ")
				return r.PlanChanges(ctx, consent)
			}
			return err
		})
	}
	cmd.Flags().StringSliceVar(&p.options.Remove, "remove", nil, "`member` that has left the plan: remove it, and withdraw its certificates")
	cmd.Flags().BoolVar(&consent.RaiseVersion, "raise-version", false, "raise the cluster version; this cannot be undone")
	cmd.Flags().StringVar(&consent.NewOn, "new-on", "", "today's `date` in UTC: confirms a new cluster")
	return cmd
}

func newClusterRestoreCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore DIR [SOURCE] [--package FILE]",
		Short: "Restore a planned cluster onto blank hosts",
		Long: "Install the plan in DIR over SSH, and restore its archive. SOURCE names a backup file or another archive instead. " +
			"Top-ups and events then wait for cluster finish-restore. Without a plan, use " + runas.Remote("ballastd restore") + ".",
		Example: "  ballast cluster restore plan --package ballast_*.deb\n  ballast cluster restore plan bank.backup",
		Args:    cli.Args("DIR", "[SOURCE]"),
	}
	p := newApplier(a, cmd)
	flags := cmd.Flags()
	flags.String("until", "", "stop at this `time`; without a zone it is UTC")
	flags.Uint64("until-sequence", 0, "stop after the entry with this `number`")
	flags.String("history", "", "`name` from ballast archive list")
	flags.String("hold-grace", "", "`duration` for which open holds last at least (default 24h)")
	flags.Bool("keep-tokens", false, "leave tokens on, also any that were revoked later")
	passed := []string{"until", "until-sequence", "history", "hold-grace", "keep-tokens"}
	cli.MarkRare(flags, "docs/runbooks/restore-from-backup.md", passed[1:]...)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var given []string
		for _, name := range passed {
			if f := flags.Lookup(name); f.Changed {
				given = append(given, "--"+name+"="+f.Value.String())
			}
		}
		err := p.run(cmd, args[0], func(ctx context.Context, r *clusterapply.Run) error {
			return r.PlanRestore(ctx, strings.Join(args[1:], ""), given)
		})
		if p.done {
			a.Note("Top-ups and events wait. If this cluster replaces the old one, go on with ballast cluster finish-restore, as shown above. " +
				"A split or a staging copy follows its own steps.")
		}
		return err
	}
	return cmd
}

func newClusterAgentCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "agent [PACKAGE]",
		Short:   "Do a host's part of cluster apply, which starts this command",
		Example: "  ballast cluster agent",
		Args:    cli.Args("[PACKAGE]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return hostinstall.Serve(cmd.Context(), a.In, a.Out, strings.Join(args, ""))
		},
	}
}

// run checks the hosts, shows the steps that plan sets, asks, and does the steps.
func (p *applier) run(cmd *cobra.Command, dir string, plan func(context.Context, *clusterapply.Run) error) error {
	ctx := cmd.Context()
	a, o := p.a, p.options
	o.Dir, o.Timeout = dir, formTimeout
	o.Say = func(text string) { a.Note("%s", text) }
	o.Waiting, o.FindDaemon = say(a), cli.FindDaemon
	if cmd.Flags().Changed("timeout") {
		o.Timeout = a.Timeout
	}
	r, err := clusterapply.Open(ctx, o)
	if err == nil {
		defer r.Close()
		err = plan(ctx, r)
	}
	if err != nil {
		return cli.CodeError{Code: cli.ExitFailed, Err: fmt.Errorf("no host was changed: %w", err)}
	}
	view := applyView{Changed: len(r.Steps) > 0 && !p.dryRun, Steps: append([]clusterapply.Step{}, r.Steps...)}
	grid := &render.Grid{Columns: []render.Column{{Name: "target"}, {Name: "action"}}}
	list := a.Err
	if a.Format == render.Table {
		list = a.Out
	}
	for i, step := range r.Steps {
		grid.Add(step.Target, step.Action)
		cli.Sayf(list, 4, "%2d. %s: %s", i+1, step.Target, step.Action)
	}
	if len(r.Steps) == 0 {
		cli.Sayf(list, 0, "The hosts match the plan, so there is nothing to do.")
	}
	if view.Changed && !p.yes && !slices.Contains([]string{"y", "yes"}, strings.ToLower(p.ask(ctx, "Do these steps? [y/N] "))) {
		return errors.New("no host was changed. To go on without this question, add --yes")
	}
	if !p.dryRun {
		if err := r.Execute(ctx); err != nil {
			return cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
		p.done = true
		if view.Doctor, err = p.examine(ctx, r); err != nil {
			return err
		}
	}
	if a.Format != render.Table {
		err = a.Write(grid, view)
	}
	if view.Doctor != nil && view.Doctor.Worst >= conditions.Critical {
		return view.Doctor.verdict()
	}
	if r.Obstacle != nil { // a dry run, which has named the obstacle
		return cli.CodeError{Code: cli.ExitFailed, Err: err}
	}
	return err
}

// examine runs the doctor with the plan's addresses and certificate, whatever the shell has set.
func (p *applier) examine(ctx context.Context, r *clusterapply.Run) (*doctorView, error) {
	ctx, cancel := context.WithTimeout(ctx, doctorTimeout)
	defer cancel()
	c, err := r.Connect()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	_, p.a.CA, p.a.Cert, _ = r.Plan.Access(r.Dir)
	evidence, err := gatherEvidence(ctx, p.a, c)
	if err != nil {
		return nil, err
	}
	hasRoute := r.HasRoute(ctx)
	if hasRoute {
		if evidence.Attempts, err = tryAddresses(ctx, p.a, evidence, nil); err != nil {
			return nil, err
		}
	}
	evidence.NoAddresses = false
	view := viewDoctor(evidence)
	if p.a.Format == render.Table {
		view.text(p.a)
	}
	switch folder := filepath.Join(r.Dir, "operator"); {
	case !hasRoute:
		p.a.Note("This machine reaches the hosts only by SSH, but other commands need the ports 7401 and 7421. Join the hosts' network, "+
			"such as by VPN, and run: . %s\nOr copy %s and ballast to a machine in that network, and run there: . operator/env",
			cli.ShellWord(filepath.Join(folder, "env")), folder)
	case p.a.Format == render.Table:
		p.a.Note("For other commands, first run: . %s", cli.ShellWord(filepath.Join(folder, "env")))
	}
	return view, nil
}

// ask returns the operator's answer, or "".
func (p *applier) ask(ctx context.Context, question string) string {
	fmt.Fprint(p.a.Err, question)
	defer fmt.Fprintln(p.a.Err)
	answer := make(chan string, 1)
	go func() { // a read cannot be interrupted, so after Ctrl-C it ends with the program
		line, _ := p.answers.ReadString('\n')
		answer <- strings.TrimSpace(line)
	}()
	select {
	case line := <-answer:
		return line
	case <-ctx.Done():
		return ""
	}
}
