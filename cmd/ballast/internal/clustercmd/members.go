package clustercmd

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/views/survey"
)

// membersTimeout is the default timeout for changes that wait until a member has the whole state.
const membersTimeout = 30 * time.Minute

// sayEvery is the least time between two progress lines.
const sayEvery = time.Second

// withDefaultTimeout runs a verb that waits for a member. Its default timeout is the given one
// instead of the usual one, and starts again while a copy of the history makes progress.
func withDefaultTimeout(a *cli.App, timeout time.Duration, do cli.Verb) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		byDefault := !cmd.Flags().Changed("timeout")
		if byDefault {
			a.Timeout = timeout
		}
		return a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
			for {
				round, cancel := context.WithTimeout(ctx, a.Timeout)
				err := do(round, c, args)
				stopped := err != nil && round.Err() != nil
				cancel()
				if byDefault && ctx.Err() == nil && errors.Is(err, membership.ErrCopying) {
					continue
				}
				if stopped {
					a.Note("stopped waiting; this does no harm: repeat the command to continue")
				}
				return cli.OperatorError(err)
			}
		})(cmd, args)
	}
}

// say returns a function that shows progress.
func say(a *cli.App) membership.ProgressFunc {
	return membership.Slowly(func(text string) { a.Note("%s", text) }, sayEvery)
}

// showMembership shows the new role of a member.
func showMembership(a *cli.App, name, role string) error {
	view := membershipView{Name: name, Role: role}
	return a.Write(view.grid(), view)
}

// NewMembersCommand returns "ballast members" with its verbs.
func NewMembersCommand(a *cli.App) *cobra.Command {
	return cli.Noun("members", "List, add, replace and remove members", newMembersListCommand(a), newMembersAddCommand(a),
		newMembersPromoteCommand(a), newMembersReplaceCommand(a), newMembersRemoveCommand(a))
}

func newMembersAddCommand(a *cli.App) *cobra.Command {
	var stay bool
	cmd := &cobra.Command{
		Use:   "add HOST:PORT [--non-voter]",
		Short: "Add a running member",
		Long: "Add the running member at an operator address. It starts without a vote. Once it has kept up for 5 s, the leader makes" +
			" it a voter. This command then waits until it has the history. If it is interrupted or times out, run it again.",
		Example: "  ballast members add 10.0.0.4:7421",
		Args:    cli.Args("HOST:PORT"),
	}
	cmd.RunE = withDefaultTimeout(a, membersTimeout, func(ctx context.Context, c *client.Client, args []string) error {
		name, err := membership.Add(ctx, c.Operator(), args[0], stay, say(a))
		if err != nil {
			return err
		}
		if stay {
			return showMembership(a, name, "non-voter")
		}
		return showMembership(a, name, "voter")
	})
	cmd.Flags().BoolVar(&stay, "non-voter", false, "keep it a non-voter: it has all data but no vote")
	return cmd
}

func newMembersListCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List members and their addresses",
		Long:    "List members with their role, how far they are behind, and their addresses. Exits with 3 if no member answers.",
		Example: "  ballast members list",
		Args:    cli.Args(),
		RunE: a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
			return showMembers(ctx, a, c)
		}),
	}
}

// listedMember is a member in JSON.
type listedMember struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Incarnation string `json:"incarnation"`
	// Role is "leader", "voter" or "non-voter".
	Role string `json:"role"`
	// StaysNonVoter means that the member was added as a permanent non-voter. Other non-voters are
	// promoted after they have kept up for a while.
	StaysNonVoter   bool   `json:"stays_non_voter"`
	Boots           uint64 `json:"boots"`
	MemberAddress   string `json:"member_address"`
	ClientAddress   string `json:"client_address"`
	OperatorAddress string `json:"operator_address"`
	Reachable       bool   `json:"reachable"`
	// LagEntries is null if the member does not answer.
	LagEntries *uint64 `json:"lag_entries"`
	Phase      string  `json:"phase"`
}

func showMembers(ctx context.Context, a *cli.App, c *client.Client) error {
	answers := c.Operator().StatusOfAll(ctx)
	list := listMembers(answers)
	g := &render.Grid{Columns: []render.Column{
		{Name: "name"},
		{Name: "role"},
		{Name: "lag_entries", Right: true, Drop: 4},
		{Name: "phase"},
		{Name: "operator_address"},
		{Name: "member_address", Drop: 3},
		{Name: "client_address", Drop: 2},
		{Name: "incarnation", Drop: 1},
		{Name: "boots", Right: true, Wide: true},
	}}
	for _, m := range list {
		role, phase := m.Role, m.Phase
		if m.StaysNonVoter {
			role += " (stays)"
		}
		if !m.Reachable {
			phase = "does not answer"
		}
		g.Add(m.Name, role, cli.Number(m.LagEntries), phase, m.OperatorAddress, m.MemberAddress, m.ClientAddress, m.Incarnation,
			cli.Number(&m.Boots))
	}
	if err := a.Write(g, map[string]any{"members": list}); err != nil {
		return err
	}
	if len(list) > 0 {
		return nil
	}
	for _, answer := range answers {
		if answer.Err != nil {
			a.Note("%s", cli.InWords(answer.Err))
		}
	}
	a.Note("no member could list the members")
	return cli.CodeError{Code: cli.ExitUnavailable}
}

// listMembers combines the members' answers: the newest configuration, and what each member reports
// about itself.
func listMembers(answers []client.MemberStatus) []listedMember {
	status := viewStatus(answers)
	list := []listedMember{}
	for _, m := range survey.Newest(answers).GetMembers() {
		_, incarnation, _ := strings.Cut(m.GetId(), "/")
		l := listedMember{
			ID: m.GetId(), Name: m.GetName(), Incarnation: incarnation, StaysNonVoter: m.GetStayNonVoter(), Boots: m.GetBoots(),
			MemberAddress: m.GetMemberAddress(), ClientAddress: m.GetClientAddress(), OperatorAddress: m.GetOperatorAddress(),
		}
		for _, seen := range status.Members {
			if seen.Name == m.GetName() && seen.Role != "unknown" {
				l.Role, l.Reachable, l.LagEntries, l.Phase = seen.Role, seen.Reachable, seen.LagEntries, seen.Phase
			}
		}
		list = append(list, l)
	}
	return list
}

func newMembersPromoteCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "promote MEMBER",
		Short:   "Make a non-voter a voter",
		Long:    "Make a non-voter a voter. Waits until it has kept up with the leader for 5 s.",
		Example: "  ballast members promote node-4",
		Args:    cli.Args("MEMBER"),
	}
	cmd.RunE = withDefaultTimeout(a, membersTimeout, func(ctx context.Context, c *client.Client, args []string) error {
		if err := membership.Promote(ctx, c.Operator(), args[0], say(a)); err != nil {
			return err
		}
		return showMembership(a, args[0], "voter")
	})
	return cmd
}

const forceHelp = `remove it anyway; only if the members that do not answer are lost for good`

func newMembersRemoveCommand(a *cli.App) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "remove MEMBER [--force]",
		Short: "Remove a member for good",
		Long: "Remove a member for good. If it leads, it hands over first. Refused if the remaining voters could not form a majority," +
			" if only one would remain, or if they lack history that it may have. --force removes it anyway.",
		Example: "  ballast members remove node-2",
		Args:    cli.Args("MEMBER"),
	}
	cmd.RunE = withDefaultTimeout(a, membersTimeout, func(ctx context.Context, c *client.Client, args []string) error {
		if err := membership.Remove(ctx, c.Operator(), args[0], force, say(a)); err != nil {
			return err
		}
		return showMembership(a, args[0], "removed")
	})
	cmd.Flags().BoolVar(&force, "force", false, forceHelp)
	return cmd
}

func newMembersReplaceCommand(a *cli.App) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "replace OLD HOST:PORT [--force]",
		Short: "Replace a member with a new one",
		Long: "Replace OLD with the running member at an operator address. The new one is added and copies the history, then OLD is" +
			" removed. If you interrupt it, or it times out, repeat the command.",
		Example: "  ballast members replace node-2 10.0.0.4:7421",
		Args:    cli.Args("OLD", "HOST:PORT"),
	}
	cmd.RunE = withDefaultTimeout(a, membersTimeout, func(ctx context.Context, c *client.Client, args []string) error {
		name, err := membership.Replace(ctx, c.Operator(), args[0], args[1], force, say(a))
		if err != nil {
			return err
		}
		return showMembership(a, name, "in the place of "+args[0])
	})
	cmd.Flags().BoolVar(&force, "force", false, forceHelp)
	return cmd
}

// MemberNames returns the names of the members that begin with prefix, for a shell to offer.
func MemberNames(ctx context.Context, c *client.Client, prefix string) (names []string) {
	for _, m := range viewStatus(c.Operator().StatusOfAll(ctx)).Members {
		if strings.HasPrefix(m.Name, prefix) {
			names = append(names, m.Name)
		}
	}
	return names
}

// NewLeaderCommand returns "ballast leader" with its verbs.
func NewLeaderCommand(a *cli.App) *cobra.Command {
	return cli.Noun("leader", "Hand leadership to another member", newLeaderTransferCommand(a))
}
