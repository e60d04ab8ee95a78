package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/workers/workersfile"
)

func newClusterPlanCommand(a *cli.App) *cobra.Command {
	var o clusterplan.Options
	var hosts, workers string
	cmd := &cobra.Command{
		Use:   "plan --name NAME --hosts A,B,C --out DIR",
		Short: "Prepare members and workers for their hosts",
		Long: "Write a folder for each host, with the settings and credentials of its member and workers. To change workers or hosts, " +
			"repeat the command with only that flag. A new host in the place of an old one takes over its workers. " +
			"See docs/operating/deployment.md, docs/operating/plans.md and docs/operating/rehearsal.md.",
		Example: "  ballast cluster plan --name bank --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --out plan\n" +
			"  ballast cluster plan --in-place --workers workers.toml",
		Args: cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if o.Out == "" || o.Name == "" && cmd.Flags().Changed("name") {
			return cli.Usagef("--name and --out must not be empty")
		}
		for name, value := range map[string]int{"port": o.Port, "certificate-days": o.CertificateDays} {
			if value == 0 && cmd.Flags().Changed(name) {
				return cli.Usagef("--%s must be at least 1", name)
			}
		}
		if hosts != "" {
			for host := range strings.SplitSeq(hosts, ",") {
				o.Hosts = append(o.Hosts, strings.TrimSpace(host))
			}
		}
		if workers != "" {
			if o.Workers, err = workersfile.Read(workers, flagChecker(cmd.Root())); err != nil {
				return cli.Usagef("%s: %v", workers, err)
			}
			warnIfPublic(a, workers)
		}
		o.Now, o.Renew = time.Now(), true
		plan, err := clusterplan.Write(o)
		if errors.Is(err, clusterplan.ErrNoPlan) {
			return cli.Usagef("%v", err)
		}
		if err != nil {
			return err
		}
		return showPlan(a, o.Out, plan)
	}
	flags := cmd.Flags()
	flags.StringVar(&o.Name, "name", "", "`name` of the cluster; members are called NAME-1, NAME-2 and so on")
	flags.Var(cli.NotEmpty(&hosts), "hosts", "`addresses` of the hosts, separated by commas")
	flags.Var(cli.NotEmpty(&workers), "workers", "TOML `file` with the workers (default: as before)")
	flags.StringArrayVar(&o.SharedHosts, "shared-host", nil, "`host` name of all members; can be repeated")
	flags.StringVar(&o.Out, "out", "plan", "`directory` to write to")
	flags.BoolVar(&o.InPlace, "in-place", false, "run members and workers in these folders, to rehearse on one machine")
	flags.IntVar(&o.Port, "port", 0, "with --in-place, the base `port`: all other ports follow from it (default 7400)")
	flags.IntVar(&o.CertificateDays, "certificate-days", 0, "how many `days` certificates last (default: as before, or 365)")
	return cmd
}

// flagChecker checks a worker's flags against its command, so that a mistake never reaches a host.
func flagChecker(root *cobra.Command) func(command, flags []string) error {
	return func(command, flags []string) error {
		worker, _, err := root.Find(command)
		if err != nil {
			return err
		}
		set := pflag.NewFlagSet("", pflag.ContinueOnError)
		set.SetOutput(io.Discard)
		set.AddFlagSet(worker.LocalFlags())
		err = set.Parse(flags)
		if err == nil && set.NArg() > 0 {
			err = fmt.Errorf("%q is not a flag", set.Arg(0))
		}
		if err != nil {
			return fmt.Errorf("flags: %w: see %s --help", err, worker.CommandPath())
		}
		return nil
	}
}

func warnIfPublic(a *cli.App, path string) {
	if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o004 != 0 {
		a.Note("warning: %s may have secrets, and all users can read it: chmod o= %[1]s", path)
	}
}

func showPlan(a *cli.App, out string, plan clusterplan.Result) error {
	a.Note("%s/authority makes certificates of every role: keep it off the hosts", out)
	for _, note := range plan.Notes {
		a.Note("%s", note)
	}
	if warning := plan.NotRenewed(); warning != "" {
		a.Note("%s", warning)
	}
	next := "ballast cluster apply " + cli.ShellWord(out) + " --package FILE"
	if len(plan.Hosts) == 2 {
		a.Note("two members survive no failure, because both are needed; three survive one failure")
	}
	for _, old := range plan.Left {
		name := plan.MemberName(old.Number)
		what, command := old.Host+" has left the plan", "remove "+name
		if old.Successor != "" {
			what, command = old.Successor+" replaces "+old.Host, "replace "+name+" "+clusterplan.OperatorAddress(old.Successor)
		}
		a.Note("%s. Without cluster apply, install the folders below, and run: ballast members %s\nThen add %s to %s in members.toml",
			what, command, strings.Join(append([]string{"member/" + name}, plan.Exposed[name]...), ","), clusterplan.WithdrawnKey)
		next += " --remove " + name
	}
	if len(plan.Left) > 1 && len(plan.Left) >= len(plan.Hosts) {
		next += "; but that needs a running member in --hosts. If all hosts are lost: ballast cluster restore " + cli.ShellWord(out) +
			" --package FILE"
	}
	if plan.InPlace {
		next = "sh " + cli.ShellWord(filepath.Join(out, clusterplan.RunScript)) + " & ballast cluster form " + cli.ShellWord(out)
	}
	defer a.Note("Next: %s", next)
	g := &render.Grid{Columns: []render.Column{{Name: "folder"}, {Name: "host"}}}
	if slices.ContainsFunc(plan.Folders, func(f clusterplan.Folder) bool { return len(f.Workers) > 0 }) {
		g.Columns = append(g.Columns, render.Column{Name: "workers"})
	}
	copies := map[string]int{}
	for _, f := range plan.Folders {
		var names []string
		for _, w := range f.Workers {
			names = append(names, w.Name)
			copies[w.Name]++
		}
		row := []string{out + "/" + f.Name, f.Host, strings.Join(names, " ")}
		g.Add(row[:len(g.Columns)]...)
	}
	for _, name := range slices.Sorted(maps.Keys(copies)) {
		if copies[name] == 1 {
			a.Note("the worker %s has no standby, because it has only one host", name)
		}
	}
	return a.Write(g, plan)
}

// installView is the result of an installation, in JSON.
type installView struct {
	Changed bool               `json:"changed"`
	Units   []hostinstall.Step `json:"units"`
}

func newClusterInstallCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "install FOLDER",
		Short: "Set this host up from its folder of a plan",
		Long: "Install the settings and credentials in FOLDER, and start this host's member and workers. Run it as root, as often as you " +
			"like. It restarts the workers if their settings have changed. It never restarts a running member, and never makes a cluster.",
		Example: "  ballast cluster install bank-1",
		Args:    cli.Args("FOLDER"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if os.Geteuid() != 0 {
			return errors.New("this command writes to /etc and starts services: run it as root")
		}
		source, err := hostinstall.Read(args[0])
		if err != nil {
			return err
		}
		steps, err := hostinstall.Install(cmd.Context(), hostinstall.Local{}, "/", hostinstall.Update{Source: source})
		if err != nil {
			return err
		}
		warnIfPublic(a, args[0])
		view := installView{Units: steps}
		g := &render.Grid{Columns: []render.Column{{Name: "unit"}, {Name: "action"}}}
		for _, step := range steps {
			g.Add(step.Unit, step.Action)
			view.Changed = view.Changed || step.Action != hostinstall.Unchanged
			if step.Action == hostinstall.Reloaded {
				a.Note("if ballast cluster doctor asks for a restart, run systemctl restart ballastd, one host at a time")
			}
		}
		return a.Write(g, view)
	}
	return cmd
}

// formTimeout is the default timeout of ballast cluster form.
const formTimeout = 5 * time.Minute

func newClusterFormCommand(a *cli.App) *cobra.Command {
	former := clusterplan.Former{ByHand: true}
	cmd := &cobra.Command{
		Use:   "form DIR",
		Short: "Form the cluster of a plan, once",
		Long: "Form the cluster of the plan in DIR, unless it exists, and wait until its members vote and its workers run. It uses the " +
			"plan's addresses and certificate. You can repeat it: if the members have lost their data, it refuses.",
		Example: "  ballast cluster form plan",
		Args:    cli.Args("DIR"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("timeout") {
			a.Timeout = formTimeout
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), a.Timeout)
		defer cancel()
		former.Dir = args[0]
		former.Now = time.Now()
		former.Say = say(a)
		cluster, err := former.Form(ctx)
		if err != nil {
			return cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
		action := hostinstall.Unchanged
		if cluster.InstallAgain {
			action = "changed the plan"
			defer a.Note("The workers are moving to one certificate for each host. Next: install each host's folder again, and repeat this command")
		} else if cluster.Changed {
			action = "formed"
		}
		g := &render.Grid{Columns: []render.Column{{Name: "cluster_id"}, {Name: "leader"}, {Name: "action"}}}
		g.Add(cluster.ID, cluster.Leader, action)
		return a.Write(g, cluster)
	}
	cmd.Flags().StringVar(&former.NewOn, "new-on", "", "today's `date` in UTC: confirms that the cluster is new, if the command asks")
	return cmd
}
