package archivecmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// NewBackupCommand returns "ballast backup".
func NewBackupCommand(a *cli.App) *cobra.Command {
	var from string
	var force, newest bool
	cmd := &cobra.Command{
		Use:   "backup FILE [--member NAME] [--newest] [--force]",
		Short: "Back up the cluster to a file",
		Long: "Back up everything to a file: balances, entries, operation ids and settings. FILE appears only when it is complete. An " +
			"existing file is not replaced unless you add --force. - writes to standard output; then only exit code 0 means that it is " +
			"complete. A backup holds every balance: protect it like the members' disks.",
		Example: "  ballast backup bank.backup\n  ballast backup verify bank.backup",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && slices.Contains([]string{"restore", "list"}, args[0]) {
				return fmt.Errorf("%w\nFor a backup in a file of that name, write ./%s", cli.ChooseVerb(cmd, args), args[0])
			}
			return cli.Args("FILE")(cmd, args)
		},
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		if args[0] == "-" && cli.IsTerminal(a.Out) {
			return cli.Usagef("a backup is not text, so it cannot be written to a terminal: redirect standard output to a file or another program")
		}
		if !cmd.Flags().Changed("timeout") {
			a.Timeout = backupWait
		}
		to, err := a.WholeTarget(args[0], force)
		if err != nil {
			return err
		}
		b, member, err := openBackup(ctx, a, c, from, newest)
		if err != nil {
			return errors.Join(cli.OperatorError(err), to.Drop())
		}
		defer b.Close()
		view, err := copyBackup(a, b, to)
		if err != nil {
			return errors.Join(cli.OperatorError(err), to.Drop())
		}
		if err := to.Keep(force); err != nil {
			return err
		}
		if args[0] == "-" { // the backup goes to standard output
			a.Note("%s of index %d, from %s", render.Bytes(view.Bytes), view.Index, member)
			return nil
		}
		if err := a.Write(view.grid(), view); err != nil {
			return err
		}
		a.Note("Next: ballast backup verify %s", cli.ShellWord(args[0]))
		return nil
	})
	cmd.Flags().StringVar(&from, "member", "", "`member` to copy from; may be the leader (default: a follower)")
	cmd.Flags().BoolVar(&newest, "newest", false, "copy the newest snapshot instead of taking one")
	cmd.Flags().BoolVar(&force, "force", false, "replace FILE if it exists")
	cmd.AddCommand(newBackupVerifyCommand(a))
	return cmd
}

// backupView describes a finished backup in JSON.
type backupView struct {
	backup.About
	File  string `json:"file"`
	Bytes uint64 `json:"bytes"`
}

func (v *backupView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "file"},
		{Name: "index", Right: true},
		{Name: "member"},
		{Name: "entries", Right: true, Drop: 2},
		{Name: "bytes", Right: true, Show: render.BytesCell},
		{Name: "digest", Drop: 1},
	}}
	g.Add(v.File, fmt.Sprint(v.Index), v.Member, fmt.Sprint(v.Entries), fmt.Sprint(v.Bytes), v.Digest)
	return g
}

// copyBackup copies a backup and checks that it is complete.
func copyBackup(a *cli.App, b *client.Backup, to *cli.WholeFile) (*backupView, error) {
	out := bufio.NewWriterSize(to.Out, 1<<20)
	began, said := time.Now(), time.Now()
	bytes := uint64(0)
	about, err := backup.Check(io.TeeReader(b, out), func(read uint64) {
		bytes = read
		if time.Since(said) >= 2*time.Second {
			said = time.Now()
			rate := uint64(float64(read) / time.Since(began).Seconds())
			a.Note("%s of about %s, %s/s", render.Bytes(read), render.Bytes(b.Expected), render.Bytes(rate))
		}
	})
	if err == nil {
		err = out.Flush()
	}
	return &backupView{About: about, File: to.Path, Bytes: bytes}, err
}

// openBackup finds a member that can send the backup, and requests it. If that member is busy or
// does not answer, it tries the next one.
func openBackup(ctx context.Context, a *cli.App, c *client.Client, from string, newest bool) (*client.Backup, string, error) {
	wait, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	least := uint64(0)
	if !newest {
		a.Note("a snapshot is taken on every member")
		var err error
		if least, err = c.Operator().TakeSnapshot(wait); err != nil {
			return nil, "", err
		}
	}
	refused := map[string]error{} // in this round, by member name
	ready := func(s *ballastv1.StatusResponse) error { return cmp.Or(refused[s.GetName()], backsUp(least)(s)) }
	for said := time.Now(); ; {
		answers := cli.LookForSource(wait, c, from)
		if err := cli.CheckMember(answers, from); err != nil {
			return nil, "", err
		}
		status, endpoint, err := cli.ChooseSource(answers, from, ready)
		if err == nil {
			b, err := c.Operator().Backup(ctx, endpoint, least, from != "" || cli.Leads(status))
			if !errors.Is(err, client.ErrUnavailable) || wait.Err() != nil {
				return b, status.GetName(), err
			}
			refused[status.GetName()] = err
			continue
		}
		if errors.Is(err, errNoSnapshot) && newest && len(refused) == 0 { // waiting would not make one
			return nil, "", cli.CodeError{Code: cli.ExitFailed, Err: fmt.Errorf("%w: leave out --newest to take a new snapshot", err)}
		}
		clear(refused)
		if time.Since(said) >= sayWaiting {
			said = time.Now()
			a.Note("waiting: %v", err)
		}
		select {
		case <-wait.Done():
			return nil, "", cli.CodeError{Code: cli.ExitUnavailable, Err: err}
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// backupWait is how long to wait until a member has a snapshot, unless --timeout is given. A member
// that serves callers writes a large snapshot slowly, and may have to finish another one first.
const backupWait = 10 * time.Minute

// sayWaiting is how often the command says what it waits for.
const sayWaiting = 5 * time.Second

var errNoSnapshot = errors.New("has no snapshot yet")

// backsUp reports whether a member can send a backup of index least or later.
func backsUp(least uint64) func(*ballastv1.StatusResponse) error {
	return func(s *ballastv1.StatusResponse) error {
		switch index := s.GetSnapshot().GetIndex(); {
		case index == 0:
			return fmt.Errorf("%s %w", s.GetName(), errNoSnapshot)
		case index < least:
			return fmt.Errorf("%s has no snapshot of index %d or later yet", s.GetName(), least)
		}
		return cli.WholeJournal(s)
	}
}

func newBackupVerifyCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify FILE",
		Short: "Check a backup",
		Long: "Read a whole backup and check it: every checksum, the journal, and that the books add up. It needs no cluster, but as " +
			"much memory as a member.",
		Example: "  ballast backup verify bank.backup",
		Args:    cli.Args("FILE"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return a.RunDaemon(cmd.Context(), "backup", "verify", args[0])
	}
	return cmd
}
