package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func newClusterOKToStopCommand(a *cli.App) *cobra.Command {
	var rollout []string
	var workerRole bool
	cmd := &cobra.Command{
		Use:   "ok-to-stop [NAME]",
		Short: "Check that writes go on if a member stops now",
		Long: "Check that writes go on if the named member stops now. Without a name, check that for every voter. Exits with 1 and " +
			"names the reason if writes would stop, and with 3 if no member answers.",
		Example: "  ballast cluster ok-to-stop node-2 && ssh root@b systemctl stop ballastd",
		Args:    cli.Args("[NAME]"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(rollout) == 0 {
			return a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
				return showOKToStop(a, c.Operator().StatusOfAll(ctx), args)
			})(cmd, args)
		}
		if _, err := os.Stat(a.Cert); a.Cert != "" && errors.Is(err, fs.ErrNotExist) {
			a.Note("the rollout may begin: this is a first install, because there are no certificates yet")
			return nil
		}
		return a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
			return awaitRollout(ctx, a, c, rollout, workerRole)
		})(cmd, args)
	}
	cmd.Flags().StringSliceVar(&rollout, "rollout", nil, "for the chart's hook: the `names` of the members that a rollout keeps")
	cmd.Flags().Lookup("rollout").Hidden = true
	cmd.Flags().BoolVar(&workerRole, "worker-role", false, "for the chart's hook: the rollout gives workers the role worker")
	cmd.Flags().Lookup("worker-role").Hidden = true
	return cmd
}

// stopView is the answer in JSON.
type stopView struct {
	// Member is empty if the question was about every voter.
	Member   string `json:"member"`
	OKToStop bool   `json:"ok_to_stop"`
}

func showOKToStop(a *cli.App, answers []client.MemberStatus, args []string) error {
	voters := upgrade.Voters(answers)
	if len(voters) == 0 {
		return cli.CodeError{Code: cli.ExitUnavailable, Err: errors.New("no member of a cluster answers")}
	}
	view := stopView{OKToStop: true}
	refusal := voters.Spare()
	if len(args) == 1 {
		if args[0] == "" {
			return cli.Usagef("NAME is empty: give a member's name, or leave it out to check every voter")
		}
		if err := cli.CheckMember(answers, args[0]); err != nil {
			return err
		}
		view.Member = args[0]
		refusal = voters.MayStop(args[0])
	}
	if refusal != nil {
		return cli.CodeError{Code: cli.ExitFailed, Err: refusal}
	}
	g := &render.Grid{Columns: []render.Column{{Name: "member"}, {Name: "ok_to_stop"}}}
	g.Add(cmp.Or(view.Member, "any one"), "yes")
	return a.Write(g, view)
}

// awaitRollout waits up to --timeout for a spare. A cluster that reports being down by then
// passes, because the rollout may be its repair. Silence proves nothing: the hook may be cut off.
func awaitRollout(ctx context.Context, a *cli.App, c *client.Client, kept []string, workerRole bool) error {
	for end := time.Now().Add(a.Timeout); ; {
		answers := cli.LookAround(ctx, c)
		if err := upgrade.CheckServed(answers, version.Release()); err != nil { // the hook runs the new image
			return cli.CodeError{Code: cli.ExitFailed, Err: fmt.Errorf("the rollout is refused: %w", err)}
		}
		if workerRole && lacksWorkerRole(answers) {
			return cli.CodeError{Code: cli.ExitFailed, Err: fmt.Errorf("the rollout is refused, because the workers' certificate needs "+
				"cluster version %d. Set separateWorkerCertificates=true until you have raised the version", feature.WorkerRole)}
		}
		voters := upgrade.Voters(answers)
		err := mayRollOut(voters, kept)
		switch {
		case err == nil:
			a.Note("the rollout may begin")
			return nil
		case time.Now().Before(end):
		case !slices.ContainsFunc(answers, func(m client.MemberStatus) bool { return m.Status != nil || rejects(m) }):
			if err := checkAbsent(ctx, answers); err != nil {
				return cli.CodeError{Code: cli.ExitFailed, Err: err}
			}
			a.Note("the rollout may begin, because no member's name exists")
			return nil
		case voters.Down() && !slices.ContainsFunc(answers, rejects):
			a.Note("the rollout may begin, because the cluster takes no writes anyway (%v)", err)
			return nil
		default:
			return cli.CodeError{Code: cli.ExitFailed, Err: fmt.Errorf("the rollout is refused: %w. "+
				"If this change is the repair, set allowNoSpare=true for it", err)}
		}
		if err := wait.For(ctx, time.Second); err != nil {
			return err
		}
	}
}

// lacksWorkerRole reports whether a leader says that the cluster version is too low for the role
// worker. A follower may not know the latest raise.
func lacksWorkerRole(answers []client.MemberStatus) bool {
	return slices.ContainsFunc(answers, func(m client.MemberStatus) bool {
		return m.Status.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER && m.Status.GetClusterVersion() < feature.WorkerRole
	})
}

// checkAbsent returns an error unless DNS says of every member that its name does not exist, so
// that it has no pod. A name server that does not answer says no such thing.
func checkAbsent(ctx context.Context, silent []client.MemberStatus) error {
	for _, m := range silent {
		host, _, _ := net.SplitHostPort(m.Endpoint) // the client has checked it
		_, err := net.DefaultResolver.LookupHost(ctx, host)
		if failure, ok := errors.AsType[*net.DNSError](err); !ok || !failure.IsNotFound {
			return fmt.Errorf("the rollout is refused, because no member answers. If the members run, let this pod reach DNS and "+
				"their client port: otherPods.spare-check sets its labels for a network policy or a service mesh. "+
				"If they are down, set allowNoSpare=true for the repair. The first error was: %s", cmp.Or(err, m.Err).Error())
		}
	}
	return nil
}

// rejects reports whether a member runs, but it and the caller do not accept each other.
func rejects(m client.MemberStatus) bool {
	return cli.RoleRefused(m.Err) || cli.NeedsTLS(m.Err) || m.Err != nil && tlsFailure.MatchString(m.Err.Error())
}

// tlsFailure matches the errors of crypto/tls and crypto/x509, of which gRPC keeps only the text.
var tlsFailure = regexp.MustCompile(`\b(tls|x509): `)

// mayRollOut counts the voters that are not kept as lost.
func mayRollOut(voters spare.Voters, kept []string) error {
	if len(voters) == 0 {
		return errors.New("no member reports its status to this certificate")
	}
	voters, loses := slices.Clone(voters), false
	for i, v := range voters {
		if !slices.Contains(kept, v.Name) {
			voters[i].Problem = "would lose its pod (first run ballast members remove " + v.Name + ")"
			loses = true
		}
	}
	if voters.TooFew() && !loses {
		return nil
	}
	return voters.Spare()
}
