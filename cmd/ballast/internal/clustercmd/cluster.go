// Package clustercmd has the commands that form, change and examine a cluster: its members,
// settings, snapshots, clocks and tokens.
package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// membershipView is a member's role in the cluster, in JSON.
type membershipView struct {
	Name string `json:"name"`
	Role string `json:"role"`
}

func (v membershipView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{{Name: "name"}, {Name: "role"}}}
	g.Add(v.Name, v.Role)
	return g
}

// findLeader lets the client find the leader before an operator's change. A change has no id, so
// the library does not take it past a member that is down; a read it does. Other errors of the read
// are left for the change to report.
func findLeader(ctx context.Context, c *client.Client) error {
	if _, err := c.Operator().Settings(ctx); errors.Is(err, client.ErrUnavailable) {
		return err
	}
	return nil
}

// NewClusterCommand returns "ballast cluster" with its verbs.
func NewClusterCommand(a *cli.App, finishRestore *cobra.Command) *cobra.Command {
	return cli.Noun("cluster", "Plan, form, check, upgrade and recover a cluster",
		newClusterPlanCommand(a), newClusterApplyCommand(a), newClusterRestoreCommand(a), finishRestore, cli.Hidden(newClusterAgentCommand(a)),
		newClusterInstallCommand(a), newClusterFormCommand(a), newClusterBootstrapCommand(a), NewDoctorCommand(a), newClusterOKToStopCommand(a),
		newClusterUpgradeCommand(a), newClusterRaiseVersionCommand(a), newClusterRecoverCommand(a), newClusterForgetWorkerCommand(a),
		cli.Hidden(NewStatusCommand(a)))
}

func newClusterBootstrapCommand(a *cli.App) *cobra.Command {
	var node string
	cmd := &cobra.Command{
		Use:     "bootstrap --node HOST:PORT",
		Short:   "Start a new cluster with its first member",
		Long:    "Start a new cluster with a running member. Do this once, with one member. Then add the others: ballast members add.",
		Example: "  ballast cluster bootstrap --node 127.0.0.1:7421",
		Args:    cli.Args(),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
		if node == "" {
			return cli.Usagef("--node is missing: give the operator address of the member, such as 127.0.0.1:7421")
		}
		member, err := membership.Await(ctx, c.Operator(), node, say(a))
		if err != nil {
			return err
		}
		if err := membership.CheckAlone(ctx, c.Operator(), member, say(a)); err != nil {
			return err
		}
		if err := membership.Bootstrap(ctx, c.Operator(), node); err != nil {
			return cli.OperatorError(err)
		}
		view := membershipView{Name: member.GetName(), Role: "leader"}
		return a.Write(view.grid(), view)
	})
	cmd.Flags().StringVar(&node, "node", "", "operator `address` of the member")
	return cmd
}

func newClusterRaiseVersionCommand(a *cli.App) *cobra.Command {
	var keep []string
	cmd := &cobra.Command{
		Use:   "raise-version [VERSION]",
		Short: "Switch to the newest formats that all members support",
		Long: "Raise the cluster version to the newest that every member's program supports, or to VERSION. This cannot be undone. " +
			"A program that lacks the new version cannot start. The exit code is 1 if a member's program is too old, " +
			"or if a ledger has the debt limit 0, and you have neither removed nor kept it.",
		Example: "  ballast cluster raise-version\n  ballast cluster raise-version --keep-debt-limit trials",
		Args:    cli.Args("[VERSION]"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		wanted := uint64(0)
		if len(args) == 1 {
			var err error
			if wanted, err = strconv.ParseUint(args[0], 10, 32); err != nil || wanted == 0 {
				return cli.Usagef("VERSION %q: want a whole number of 1 or more, such as 2", args[0])
			}
		}
		answer, err := c.Operator().Raise(ctx, &ballastv1.RaiseClusterVersionRequest{Version: uint32(wanted), KeepDebtLimits: keep})
		if err != nil {
			return cli.OperatorError(err)
		}
		before, after := answer.GetBefore(), answer.GetVersion()
		if err := showRaise(a, clusterVersionView{Before: before, Version: after}, answer); err != nil || wanted > 0 {
			return err
		}
		why := viewStatus(c.Operator().StatusOfAll(ctx)).heldBack(after)
		if why != "" && after == before {
			return cli.CodeError{Code: cli.ExitFailed, Err: errors.New("nothing was raised: " + why)}
		}
		if why != "" {
			a.Note("%s", why)
		}
		return nil
	})
	cmd.Flags().StringSliceVar(&keep, "keep-debt-limit", nil, "`ledgers` that keep their debt limit of 0, and go on leaving costs uncharged")
	return cmd
}

// heldBack says which members keep the cluster at a version that others could leave, or returns "".
func (v *statusView) heldBack(version uint32) string {
	newest := version
	for _, m := range v.Members {
		if m.Role != "unknown" {
			newest = max(newest, m.NewestClusterVersion)
		}
	}
	old := v.names(func(m *memberView) bool { return m.Role != "unknown" && m.NewestClusterVersion == version })
	if newest == version || old == "" {
		return ""
	}
	return fmt.Sprintf("the program of %s supports cluster versions only up to %d, others up to %d: upgrade it, and run this command again",
		old, version, newest)
}

func newClusterRecoverCommand(a *cli.App) *cobra.Command {
	var config, dir, archive, phrase string
	var compare []string
	cmd := &cobra.Command{
		Use:   "recover --config FILE [--archive TARGET] [--compare DIR]...",
		Short: "Say what to do if the majority is lost, and do it",
		Long: "Look at the member on this machine, at the members that answer and at the archive. Say which is newest, what each " +
			"choice loses, and the next command. Without --phrase it changes nothing. The member may be running. Give the disks of " +
			"stopped members with --compare. Run it as the user that ballastd runs as; in a member's container it needs no --config.",
		Example: "  sudo -u ballast \\\n" +
			"    ballast cluster recover --config /etc/ballast/ballastd.toml\n" +
			"  kubectl exec ballast-0 -- ballast cluster recover",
		Args: cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if cmp.Or(config, dir, os.Getenv("BALLAST_CONFIG"), os.Getenv("BALLAST_DATA_DIR")) == "" {
			return cli.Usagef("--config is missing: give the member's configuration file on this machine, or use --data-dir")
		}
		run := []string{"recover"}
		for _, f := range []struct{ name, value string }{
			{"--config", config}, {"--data-dir", dir}, {"--archive", archive}, {"--phrase", phrase},
		} {
			if f.value != "" {
				run = append(run, f.name, f.value)
			}
		}
		for _, other := range compare {
			run = append(run, "--compare", other)
		}
		return a.ExecDaemon(cmd.Context(), run...)
	}
	cmd.Flags().StringVar(&config, "config", "", "configuration `file` of the member")
	cmd.Flags().StringVar(&archive, "archive", "", "the archive's `target`, a folder or s3://... (default: $BALLAST_ARCHIVE)")
	cmd.Flags().StringVar(&dir, "data-dir", "", "its data `directory`, if no configuration names it")
	cmd.Flags().StringArrayVar(&compare, "compare", nil, "data `directory` of another stopped member; can be repeated")
	cmd.Flags().StringVar(&phrase, "phrase", "", "the `phrase` that the command asks for")
	return cmd
}

func newClusterUpgradeCommand(a *cli.App) *cobra.Command {
	o := upgrade.Options{}
	cmd := &cobra.Command{
		Use:   "upgrade --to VERSION",
		Short: "Guide an upgrade, one member at a time",
		Long: "Guide an upgrade. It says what to run on which host, waits until that member is back and the cluster is healthy, and " +
			"continues with the next. The leader comes last, then the workers. At the end it raises the cluster version, after " +
			"which the old program no longer starts. You can interrupt it and repeat the command. With an older VERSION it goes back: " +
			"it refuses a release that cannot open this cluster, and raises nothing.",
		Example: "  ballast cluster upgrade --to 1.2.3",
		Args:    cli.Args(),
	}
	cmd.RunE = withDefaultTimeout(a, membersTimeout, func(ctx context.Context, c *client.Client, _ []string) error {
		if o.To == "" {
			return cli.Usagef("--to is missing: give the version of the new package, such as 1.2.3")
		}
		if o.Command == "" {
			o.Command = fmt.Sprintf("dpkg -i --force-confold ballast_%s_*.deb && systemctl restart ballastd", o.To)
		}
		o.Say = say(a)
		result, err := upgrade.Run(ctx, c.Operator(), o)
		if err != nil {
			return err
		}
		return showRaise(a, clusterVersionView{Program: o.To, Before: result.Before, Version: result.After}, result.Raise)
	})
	flags := cmd.Flags()
	flags.StringVar(&o.To, "to", "", "`version` of the package to install")
	flags.StringVar(&o.Command, "command", "", "`command` to show for each host (default: dpkg and a restart)")
	flags.BoolVar(&o.SkipWorkers, "skip-workers", false, "do not wait until the workers have the version")
	flags.BoolVar(&o.KeepClusterVersion, "keep-cluster-version", false, "do not raise the cluster version, so that you can go back")
	return cmd
}

// showRaise shows the versions, and the accounts that the raise has listed.
func showRaise(a *cli.App, view clusterVersionView, answer *ballastv1.RaiseClusterVersionResponse) error {
	view.OwnDebtLimits, view.LimitedTopUps = answer.GetOwnDebtLimits().GetIds(), answer.GetLimitedTopUps().GetIds()
	err := a.Write(view.grid(), view)
	for _, line := range upgrade.RaiseNotes(answer) {
		a.Note("%s", line)
	}
	return err
}

// clusterVersionView is the cluster version in JSON.
type clusterVersionView struct {
	// Program is the version that every member runs; empty if it was not checked.
	Program string `json:"program,omitempty"`
	Before  uint32 `json:"cluster_version_before"`
	Version uint32 `json:"cluster_version"`
	// OwnDebtLimits and LimitedTopUps have the accounts that the raise to version 14 lists.
	OwnDebtLimits []string `json:"own_debt_limits,omitempty"`
	LimitedTopUps []string `json:"limited_top_ups,omitempty"`
}

func (v clusterVersionView) grid() *render.Grid {
	g := &render.Grid{
		Columns: []render.Column{{Name: "program"}, {Name: "cluster_version_before", Right: true}, {Name: "cluster_version", Right: true}},
	}
	g.Add(v.Program, fmt.Sprint(v.Before), fmt.Sprint(v.Version))
	return g
}

func newLeaderTransferCommand(a *cli.App) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "transfer [MEMBER]",
		Short: "Hand leadership to another member",
		Long: "Hand leadership to MEMBER, or to the best voter that can be elected. No call fails. Refused if MEMBER would lead " +
			"badly, for example because it is unwell or low on disk space. After --force, such a leader may hold up writes " +
			"until it is replaced.",
		Example: "  ballast leader transfer node-2",
		Args:    cli.Args("[MEMBER]"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		name := ""
		if len(args) == 1 {
			name = args[0]
		}
		if err := findLeader(ctx, c); err != nil {
			return err
		}
		transfer := c.Operator().TransferLeadership
		if force {
			transfer = c.Operator().ForceLeadership
		}
		leader, err := transfer(ctx, name)
		if err != nil {
			return cli.OperatorError(err)
		}
		grid := &render.Grid{Columns: []render.Column{{Name: "leader"}}}
		grid.Add(leader)
		return a.Write(grid, map[string]string{"leader": leader})
	})
	cmd.Flags().BoolVar(&force, "force", false, "hand over even if MEMBER would lead badly")
	return cmd
}
