package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/offline"
)

func joinLogsCommand(io stdio) *cobra.Command {
	var into, phrase string
	cmd := &cobra.Command{
		Use:   "join-logs DATA_DIR... [--into FOLDER] [--phrase P]",
		Short: "Join the damaged raft logs of stopped members",
		Long: "Read the data directories of stopped members, and say how far the intact entries\n" +
			"of their raft logs reach together. With --into, write a new data directory for\n" +
			"each member. The old ones are never changed. If it is interrupted, run it again.\n" +
			"See docs/runbooks/damaged.md.",
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, dirs []string) error {
			join, err := offline.PlanJoin(dirs, hclog.New(&hclog.LoggerOptions{Name: "ballastd", Level: hclog.Warn, Output: io.err}))
			if err != nil {
				return failed(err)
			}
			defer join.Close()
			fmt.Fprint(io.out, describeJoin(join))
			confirm := ""
			if join.Doubt != "" {
				confirm = fmt.Sprintf(" --phrase %q", join.Phrase())
			}
			if into == "" {
				fmt.Fprintf(io.out, "\nNothing was written. To write the new directories, add: --into FOLDER%s\n", confirm)
				return nil
			}
			if err := join.Write(into, phrase); errors.Is(err, offline.ErrPhrase) {
				return failed(fmt.Errorf("nothing was written, because writes may be lost; to accept that, add:%s", confirm))
			} else if err != nil {
				return failed(err)
			}
			_, err = fmt.Fprint(io.out, describeJoined(join, into))
			return failed(err)
		},
	}
	cmd.Flags().StringVar(&into, "into", "", "the `folder` to create, with a data directory for each member")
	cmd.Flags().StringVar(&phrase, "phrase", "", "the phrase that the command asks for if writes may be lost")
	return cmd
}

// describeJoin says what each member has, and what the join recovers.
func describeJoin(j *offline.Join) string {
	var text strings.Builder
	for _, m := range j.Members {
		fmt.Fprintf(&text, "%s in %s: snapshot %d, log %d to %d\n",
			m.Dir.Identity().Name, m.Dir.Root(), m.SnapshotIndex, m.Log.First, m.Log.Last)
		for _, problem := range problemsOf(m) {
			fmt.Fprintf(&text, "  %s\n", problem)
		}
	}
	for _, s := range j.Absent {
		fmt.Fprintf(&text, "%s: its data directory was not given\n", cluster.Name(s.ID))
	}
	fmt.Fprintf(&text, "\nThe joined log reaches index %d, term %d", j.Last, j.LastTerm)
	if !j.At.IsZero() {
		fmt.Fprintf(&text, ", written at %s", j.At.UTC().Format(time.RFC3339))
	}
	text.WriteString(".\n")
	if j.Beyond > j.Last {
		fmt.Fprintf(&text, "No member has a usable copy of entry %d.\n", j.Last+1)
	}
	if j.Doubt == "" {
		return text.String() + "It has every acknowledged write.\n"
	}
	fmt.Fprintf(&text, "Acknowledged writes after that may be lost: %s.\n", j.Doubt)
	if len(j.Absent) > 0 {
		text.WriteString("Add the missing data directories if you can. Otherwise their members are given up.\n")
	}
	return text.String()
}

// namedGaps is how many gaps of a log are named.
const namedGaps = 20

func problemsOf(m *offline.JoinMember) (problems []string) {
	for _, gap := range m.Log.Gaps[:min(len(m.Log.Gaps), namedGaps)] {
		problems = append(problems, fmt.Sprintf("%v cannot be read", gap))
	}
	for _, p := range []struct {
		found bool
		text  string
	}{
		{len(m.Log.Gaps) > namedGaps, fmt.Sprintf("there are %d gaps in all", len(m.Log.Gaps))},
		{m.Log.EndLost, "the end of its log cannot be read, so it may have had more entries"},
		{m.Log.TermLost != nil || m.Log.VoteLost != nil, "its term or its vote cannot be read"},
		{m.SnapshotIncomplete, "its snapshot is damaged, and needs pages from the other members when it starts"},
		{m.RolledBack, "this is an older copy of its data: give the newest one if you have it"},
	} {
		if p.found {
			problems = append(problems, p.text)
		}
	}
	return problems
}

// describeJoined says what to do with the new directories.
func describeJoined(j *offline.Join, into string) string {
	var text strings.Builder
	text.WriteString("\nThe new data directories are:\n")
	for _, m := range j.Listed {
		fmt.Fprintf(&text, "  %s\n", filepath.Join(into, m.Dir.Identity().Name))
	}
	text.WriteString("Move each member's old directory aside and keep it. Put the new one in its place, and start the members.\n")
	if j.Doubt != "" {
		text.WriteString("They begin a new recovery epoch.\n" +
			"Before callers return, get back what the cluster lacks (docs/operating/dropped.md):\n" +
			"  ballast cluster finish-restore OLD_DATA_DIR --all\n" +
			"Add --postgres if you have a sink, and --processor and --secret-file if you have top-ups.\n")
	}
	return text.String()
}
