package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/views/doctor"
)

const (
	// takeTimeout is the default timeout for taking a snapshot.
	takeTimeout = 10 * time.Minute
	// takeProgress is the time between two progress lines.
	takeProgress = time.Second
)

// NewSnapshotCommand returns "ballast snapshot" with its verbs.
func NewSnapshotCommand(a *cli.App) *cobra.Command {
	return cli.Noun("snapshot", "Take, list and check snapshots", newSnapshotTakeCommand(a), newSnapshotListCommand(a),
		newSnapshotInspectCommand(a), newSnapshotVerifyCommand(a))
}

func newSnapshotTakeCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "take",
		Short: "Take a snapshot on every member",
		Long: "Take a snapshot on every member, and wait until the leader has finished: 10 minutes unless you set --timeout. If you " +
			"interrupt it, the snapshot continues.",
		Example: "  ballast snapshot take\n  ballast snapshot take --timeout 30m",
		Args:    cli.Args(),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
		timeout := takeTimeout
		if cmd.Flags().Changed("timeout") {
			timeout = a.Timeout
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		mark, err := markSnapshot(ctx, a, c)
		if err != nil {
			return cli.OperatorError(err)
		}
		index, err := awaitSnapshot(ctx, a, c, mark)
		if err != nil {
			a.Note("Members that have started the snapshot of index %d continue with it. To see when it is finished: ballast snapshot list", mark)
			return cli.OperatorError(err)
		}
		g := &render.Grid{Columns: []render.Column{{Name: "index"}}}
		g.Add(strconv.FormatUint(index, 10))
		return a.Write(g, map[string]uint64{"index": index})
	})
	return cmd
}

// markSnapshot commits the mark, which takes no longer than any other call.
func markSnapshot(ctx context.Context, a *cli.App, c *client.Client) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	return c.Operator().MarkSnapshot(ctx)
}

// awaitSnapshot waits for the snapshot and reports progress.
func awaitSnapshot(ctx context.Context, a *cli.App, c *client.Client, mark uint64) (index uint64, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		index, err = c.Operator().AwaitSnapshot(ctx, mark)
	}()
	tick := time.NewTicker(takeProgress)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return index, err
		case <-tick.C:
			noteWriting(ctx, a, c)
		}
	}
}

// noteWriting reports the progress of the leader's snapshot. If no member can say, it shows
// nothing, and the command that waits finds out.
func noteWriting(ctx context.Context, a *cli.App, c *client.Client) {
	ctx, cancel := context.WithTimeout(ctx, takeProgress)
	defer cancel()
	status, err := c.Operator().LeaderStatus(ctx)
	if w := status.GetSnapshotWriting(); err == nil && w.GetOfPages() > 0 {
		a.Note("%s writes the snapshot of index %d: %d of %d pages, %d %%",
			status.GetName(), w.GetIndex(), w.GetPages(), w.GetOfPages(), 100*w.GetPages()/w.GetOfPages())
	}
}

func newSnapshotListCommand(a *cli.App) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "list [--data-dir DIR]",
		Short: "List every member's newest snapshot",
		Long: "List every member's newest snapshot. Members take them at the same points of the log. BYTES is the size of its " +
			"compressed pages. PACK BYTES is the size of their files, which may also hold outdated pages.",
		Example: "  ballast snapshot list",
		Args:    cli.Args(),
	}
	online := a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
		view := viewSnapshots(c.Operator().StatusOfAll(ctx))
		if err := a.Write(view.grid(), view); err != nil {
			return err
		}
		if !view.answered() {
			return cli.CodeError{Code: cli.ExitUnavailable}
		}
		return nil
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if dir != "" {
			return inspectOffline(cmd.Context(), a, "list", dir)
		}
		return online(cmd, args)
	}
	cmd.Flags().StringVar(&dir, "data-dir", "", dataDirHelp)
	return cmd
}

// snapshotListView has the newest snapshot of each member, in JSON.
type snapshotListView struct {
	Members []memberSnapshotView `json:"members"`
}

type memberSnapshotView struct {
	Member    string `json:"member"`
	Reachable bool   `json:"reachable"`
	// Phase is the same as in ballast status. A member that is starting or repairing reports its
	// snapshot only when it is up.
	Phase string `json:"phase"`
	// Snapshot is null if there is none yet, or if the member does not report it.
	Snapshot *snapshotView `json:"snapshot"`

	starts bool
}

func viewSnapshots(answers []client.MemberStatus) *snapshotListView {
	v := &snapshotListView{Members: []memberSnapshotView{}}
	for _, m := range viewStatus(answers).Members {
		v.Members = append(v.Members, memberSnapshotView{m.Name, m.Reachable, m.Phase, m.Snapshot, doctor.Starts(m.status)})
	}
	slices.SortFunc(v.Members, func(a, b memberSnapshotView) int { return strings.Compare(a.Member, b.Member) })
	return v
}

func (v *snapshotListView) answered() bool {
	return slices.ContainsFunc(v.Members, func(m memberSnapshotView) bool { return m.Reachable })
}

func (v *snapshotListView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "member"},
		{Name: "index", Right: true},
		{Name: "term", Right: true, Drop: 3},
		{Name: "age", Right: true},
		{Name: "pages", Right: true},
		{Name: "bytes", Right: true, Show: render.BytesCell},
		{Name: "packs", Right: true, Drop: 1},
		{Name: "pack_bytes", Right: true, Show: render.BytesCell, Drop: 2},
		{Name: "state"},
	}}
	for _, m := range v.Members {
		switch s := m.Snapshot; {
		case !m.Reachable:
			g.Add(m.Member, "", "", "", "", "", "", "", "does not answer")
		case s == nil && m.starts:
			g.Add(m.Member, "", "", "", "", "", "", "", "is "+m.Phase)
		case s == nil:
			g.Add(m.Member, "", "", "", "", "", "", "", "has none yet")
		default:
			g.Add(m.Member, s.index(), fmt.Sprint(s.Term), s.age(), fmt.Sprint(s.Pages), fmt.Sprint(s.Bytes), fmt.Sprint(s.Packs),
				fmt.Sprint(s.PackBytes), "")
		}
	}
	return g
}

// age returns the snapshot's age in whole seconds.
func (s *snapshotView) age() string {
	if s.AgeSeconds == nil {
		return ""
	}
	return time.Duration(*s.AgeSeconds * float64(time.Second)).Round(time.Second).String()
}
