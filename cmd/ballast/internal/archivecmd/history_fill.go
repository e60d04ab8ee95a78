package archivecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/historyfill"
	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

func newHistoryFillCommand(a *cli.App) *cobra.Command {
	var source oldSource
	cmd := &cobra.Command{
		Use:   "fill SOURCE...",
		Short: "Fill in missing entries from an archive or a backup",
		Long: "Send the running members the entries that they lack. They take only those that fit their own history's hash. SOURCE is " +
			"an archive, a backup file or a stopped member's data directory. It may be incomplete or damaged, and several sources add up. " +
			"The command needs ballastd and as much memory as a member.",
		Example: "  ballast history fill s3://backups/bank\n  ballast history fill bank.backup /mnt/old-disk/data",
		Args:    cli.Args("SOURCE..."),
	}
	cmd.Flags().StringArrayVar(&source.identities, "identity", nil, "`file` with secret keys of age; can be repeated")
	cmd.Flags().StringVar(&source.history, "history", "", "`name` from ballast archive list, if it has several")
	cmd.Flags().StringVar(&source.until, "until", "", "read an archive only up to this `time`")
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		var sources []historyfill.Source
		for _, arg := range args {
			opened := source
			if err := opened.openEntries(ctx, arg); err != nil {
				return cli.CodeError{Code: cli.ExitFailed, Err: err}
			}
			opened.warnOfArchiveFlags(a)
			sources = append(sources, opened.entries())
		}
		filler := historyfill.Filler{Cluster: c.Operator(), Timeout: a.Timeout, Note: a.Note}
		failure := filler.Fill(ctx, sources)
		loss, err := showLoss(ctx, a, c)
		if err == nil && len(loss.GetLost()) == 0 {
			if failure != nil {
				a.Note("Not everything could be used: %v", failure)
			}
			return nil
		}
		if err == nil {
			err = errors.New("these entries are still lost. The sources do not contain them, have only damaged copies of them, " +
				"or belong to another cluster. Repeat the command with more sources, or see ballast history accept-loss")
		} else if failure == nil {
			return err
		}
		return cli.CodeError{Code: cli.ExitFailed, Err: errors.Join(failure, err)}
	})
	return cmd
}

// openEntries makes ballastd write the entries of a source.
func (s *oldSource) openEntries(ctx context.Context, source string) error {
	s.name, s.args = source, []string{"old-history", source, "--entries"}
	info, err := os.Stat(source)
	remote := strings.Contains(source, "://")
	if !remote && (err != nil || !info.IsDir()) {
		return err
	}
	objects, err := openArchive(source)
	if err != nil {
		return err
	}
	histories, err := archive.Histories(ctx, objects)
	switch {
	case err != nil, len(histories) == 0 && !remote:
		return err
	case len(histories) == 0:
		return archive.ErrEmpty
	case s.history == "" && len(histories) > 1:
		return fmt.Errorf("the archive has several histories: choose one of %v with --history", histories)
	case s.history == "":
		s.history = histories[0].String()
	}
	s.args = append(s.args, "--history", s.history)
	for _, file := range s.identities {
		s.args = append(s.args, "--identity", file)
	}
	if s.until != "" {
		s.args = append(s.args, "--until", s.until)
	}
	return nil
}

// entries returns the source for historyfill, after openEntries.
func (s *oldSource) entries() historyfill.Source {
	return historyfill.Source{Name: s.name, Read: func(ctx context.Context, holes []byte, decode func(io.Reader) error) error {
		s.input = holes
		return s.read(ctx, decode)
	}}
}
