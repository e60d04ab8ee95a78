package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/snapshotparts"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/survey"
)

const dataDirHelp = "data `directory` of a stopped member on this machine"

// inspectOffline lets ballastd examine the directory.
func inspectOffline(ctx context.Context, a *cli.App, verb, dir string) error {
	a.WarnIgnored(true, "with --data-dir", "endpoints")
	return a.RunDaemon(ctx, "snapshot", verb, "--data-dir", dir)
}

// inspectProgress is the time between two progress lines of a verification.
const inspectProgress = 2 * time.Second

func newSnapshotInspectCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "inspect [MEMBER]",
		Short:   "Show what is in a member's newest snapshot",
		Long:    "Show the tables and files of a member's newest snapshot. The design notes in docs/architecture.md explain them.",
		Example: "  ballast snapshot inspect node-2\n  ballast snapshot inspect --data-dir /var/lib/ballast/data",
	}
	return inspectionCommand(a, cmd, false, func(ctx context.Context, c *client.Client, list []client.MemberStatus) error {
		report, err := c.Operator().InspectSnapshot(ctx, list[0].Endpoint, false, nil)
		if err != nil {
			return cli.OperatorError(err)
		}
		view := viewReport(report)
		return a.Write(view.parts(), view)
	})
}

func newSnapshotVerifyCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify [MEMBER]",
		Short: "Check snapshots and journals for damage",
		Long: "Read the newest snapshot and the whole journal of MEMBER, or of all members one after the other. It lists all damage " +
			"and what to do about it. Exits with 1 if anything is damaged, and with 3 if a member does not answer.",
		Example: "  ballast snapshot verify\n  ballast snapshot verify node-2\n  ballast snapshot verify --data-dir /var/lib/ballast/data",
	}
	return inspectionCommand(a, cmd, true, func(ctx context.Context, c *client.Client, list []client.MemberStatus) error {
		return verifySnapshots(ctx, a, c, list)
	})
}

// inspectionCommand lets a command examine either running members, all or the named one, or the
// disk of a stopped member. If all is set, look also gets the members that do not answer.
func inspectionCommand(
	a *cli.App, cmd *cobra.Command, all bool, look func(context.Context, *client.Client, []client.MemberStatus) error,
) *cobra.Command {
	var dir string
	online := a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		list := cli.LookAround(ctx, c)
		slices.SortFunc(list, func(x, y client.MemberStatus) int { return strings.Compare(x.Status.GetName(), y.Status.GetName()) })
		if len(args) == 1 {
			i := slices.IndexFunc(list, func(m client.MemberStatus) bool { return m.Status.GetName() == args[0] })
			if i < 0 {
				return notThere(args[0], list)
			}
			list = list[i : i+1]
		} else {
			list = onlyMembers(list)
		}
		if !all {
			list = slices.DeleteFunc(list, func(m client.MemberStatus) bool { return m.Status == nil })
			if len(list) == 0 {
				return cli.CodeError{Code: cli.ExitUnavailable, Err: errors.New("no member answers")}
			}
		}
		return look(ctx, c, list)
	})
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case dir == "":
			return online(cmd, args)
		case len(args) > 0:
			return cli.Usagef("--data-dir already names a stopped member: leave out %s", args[0])
		}
		return inspectOffline(cmd.Context(), a, cmd.Name(), dir)
	}
	cmd.Flags().StringVar(&dir, "data-dir", "", dataDirHelp)
	return cmd
}

// onlyMembers leaves out the endpoints that add no member of the cluster, such as the address of a
// removed member. If no answer has a list of members, it keeps all.
func onlyMembers(answers []client.MemberStatus) []client.MemberStatus {
	members := survey.Newest(answers).GetMembers()
	if len(members) == 0 {
		return answers
	}
	answered := map[string]bool{}
	for _, a := range answers {
		answered[a.Status.GetId()] = true
	}
	return slices.DeleteFunc(answers, func(a client.MemberStatus) bool {
		return !slices.ContainsFunc(members, func(m *ballastv1.Member) bool {
			if a.Status != nil {
				return m.GetId() == a.Status.GetId()
			}
			return !answered[m.GetId()] && (m.GetClientAddress() == a.Endpoint || m.GetClientAddress() == "")
		})
	})
}

// notThere says that the named member is not among those that answered: it does not answer, or it
// does not exist.
func notThere(name string, answers []client.MemberStatus) error {
	var names []string
	for _, m := range viewStatus(answers).Members {
		if m.Name == name {
			return cli.CodeError{Code: cli.ExitUnavailable, Err: fmt.Errorf("%s does not answer", name)}
		}
		names = append(names, m.Name)
	}
	if len(names) == 0 {
		return cli.CodeError{Code: cli.ExitUnavailable, Err: errors.New("no member answers")}
	}
	return fmt.Errorf("there is no member %q; the members are %s", name, strings.Join(names, ", "))
}

// verifySnapshots lets the members verify their data one after the other. All at once would slow
// callers down.
func verifySnapshots(ctx context.Context, a *cli.App, c *client.Client, list []client.MemberStatus) error {
	view := &verifiedView{Sound: true, Members: []*reportView{}}
	silent := 0
	for _, m := range list {
		if m.Status == nil {
			silent++
			a.Note("%s does not answer, so it was not checked: %s", m.Endpoint, cli.InWords(m.Err))
			continue
		}
		report, err := c.Operator().InspectSnapshot(ctx, m.Endpoint, true, progressOf(a, m.Status.GetName()))
		if err != nil {
			return cli.OperatorError(err)
		}
		member := viewReport(report)
		view.Members = append(view.Members, member)
		view.Sound = view.Sound && len(member.Findings) == 0
		a.Note("%s", member.summary())
	}
	if !view.Sound || a.Format != render.Table {
		if err := a.Write(view.grid(), view); err != nil {
			return err
		}
	}
	switch {
	case !view.Sound:
		return cli.CodeError{Code: cli.ExitFailed}
	case silent > 0:
		return cli.CodeError{Code: cli.ExitUnavailable}
	}
	return nil
}

// progressOf reports from time to time how far a member is.
func progressOf(a *cli.App, member string) func(read, of uint64) {
	said := time.Now()
	return func(read, of uint64) {
		if time.Since(said) < inspectProgress {
			return
		}
		said = time.Now()
		a.Note("%s has read %s of about %s", member, render.Bytes(read), render.Bytes(of))
	}
}

// reportView is the data of one member, in JSON.
type reportView struct {
	Member string `json:"member"`
	// Snapshot is null if there is none yet.
	Snapshot *reportSnapshot `json:"snapshot"`
	Journal  reportJournal   `json:"journal"`
	Findings []reportFinding `json:"findings"`
}

type reportSnapshot struct {
	Index     uint64                `json:"index"`
	Term      uint64                `json:"term"`
	Digest    string                `json:"digest"`
	Pages     uint64                `json:"pages"`
	Bytes     uint64                `json:"bytes"`
	PackBytes uint64                `json:"pack_bytes"`
	Tables    []snapshotparts.Table `json:"tables"`
	Packs     []snapshotparts.Pack  `json:"packs"`
}

type reportJournal struct {
	Entries uint64 `json:"entries"`
	Bytes   uint64 `json:"bytes"`
}

type reportFinding struct {
	File string `json:"file"`
	What string `json:"what"`
	Do   string `json:"do"`
}

// verifiedView has the results of all members, in JSON.
type verifiedView struct {
	Sound   bool          `json:"sound"`
	Members []*reportView `json:"members"`
}

func viewReport(r *ballastv1.SnapshotReport) *reportView {
	v := &reportView{Member: r.GetMember(), Journal: reportJournal{r.GetJournalEntries(), r.GetJournalBytes()}, Findings: []reportFinding{}}
	for _, f := range r.GetFindings() {
		v.Findings = append(v.Findings, reportFinding{f.GetFile(), f.GetWhat(), f.GetDo()})
	}
	s := r.GetSnapshot()
	if s == nil {
		return v
	}
	v.Snapshot = &reportSnapshot{
		Index: s.GetIndex(), Term: s.GetTerm(), Digest: r.GetDigest(), Pages: s.GetPages(), Bytes: s.GetBytes(), PackBytes: s.GetPackBytes(),
		Tables: []snapshotparts.Table{}, Packs: []snapshotparts.Pack{},
	}
	for _, t := range r.GetTables() {
		v.Snapshot.Tables = append(v.Snapshot.Tables, snapshotparts.Table{
			Table: t.GetTable(), Pages: t.GetPages(), Bytes: t.GetBytes(), Newest: t.GetNewestIndex(), RecordBytes: t.GetRecordBytes(),
		})
	}
	for _, p := range r.GetPacks() {
		v.Snapshot.Packs = append(v.Snapshot.Packs, snapshotparts.Pack{
			Pack: p.GetPack(), Length: p.GetLength(), Pages: p.GetPages(), Bytes: p.GetBytes(),
		})
	}
	return v
}

// parts has a row for each table and pack.
func (v *reportView) parts() *render.Grid {
	if v.Snapshot == nil {
		return snapshotparts.Grid(nil, nil)
	}
	return snapshotparts.Grid(v.Snapshot.Tables, v.Snapshot.Packs)
}

// summary says what was read from a member.
func (v *reportView) summary() string {
	snapshot := "it has no snapshot yet"
	if s := v.Snapshot; s != nil {
		snapshot = fmt.Sprintf("checked the snapshot of index %d (%d pages, %s)", s.Index, s.Pages, render.Bytes(s.Bytes))
	}
	verdict := "no damage"
	if n := len(v.Findings); n > 0 {
		verdict = fmt.Sprintf("findings: %d", n)
	}
	return fmt.Sprintf("%s: %s and the journal (%s, %s): %s", v.Member, snapshot, render.Count(v.Journal.Entries, "entry", "entries"),
		render.Bytes(v.Journal.Bytes), verdict)
}

// grid has a row for each finding.
func (v *verifiedView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{{Name: "member"}, {Name: "file"}, {Name: "damage"}, {Name: "what_to_do"}}}
	for _, m := range v.Members {
		for _, f := range m.Findings {
			g.Add(m.Member, f.File, f.What, f.Do)
		}
	}
	return g
}
