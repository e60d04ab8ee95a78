package archivecmd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"uuid"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// historyFlags say how old histories are read.
type historyFlags struct {
	history, until string
	identities     []string
	sendFatal      bool
}

// errOwnHistory means that an archive has no old history.
var errOwnHistory = errors.New("the archive has only this cluster's own history. If you abandoned a restore or a recovery that was never " +
	"archived, give its data directory instead. If you restored a backup, name that file. If you have not restored yet, do that first")

// oldSource reads an old history through ballastd. It implements dropped.Source.
type oldSource struct {
	historyFlags

	// name is the source as the operator gave it. ballastd gets args, and input as standard input.
	name  string
	args  []string
	input []byte
	// isBackup is set by open.
	isBackup bool
}

// open decides what ballastd is to read. Of an archive, that is the history that the cluster was
// restored or recovered from.
func (s *oldSource) open(ctx context.Context, a *cli.App, c *client.Client, source string) error {
	s.name, s.args = source, []string{"old-history", source}
	if s.sendFatal {
		s.args = append(s.args, "--send-fatal")
	}
	if info, err := os.Stat(source); err == nil && !info.IsDir() {
		s.isBackup = true
		return nil
	}
	objects, err := openArchive(source)
	if err != nil {
		return err
	}
	histories, err := archive.Histories(ctx, objects)
	if err == nil && len(histories) == 0 && strings.Contains(source, "://") {
		err = archive.ErrEmpty
	}
	if err != nil {
		return cli.CodeError{Code: cli.ExitFailed, Err: err}
	}
	if len(histories) == 0 {
		return nil
	}
	own, err := ownHistory(ctx, c)
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(histories, func(h archive.History) bool { return h == own })
	if len(others) == 0 {
		return cli.CodeError{Code: cli.ExitFailed, Err: errOwnHistory}
	}
	precautions, err := c.Operator().Precautions(ctx)
	if err != nil {
		return cli.OperatorError(err)
	}
	old, err := archive.ChooseOrigin(others, own, precautions.GetOrigin())
	if s.history != "" {
		old, err = archive.Choose(others, s.history, own.Cluster)
	}
	if err != nil {
		return cli.Usagef("%v", err)
	}
	if len(others) > 1 && s.history == "" {
		a.Note("Reading history %s, which this cluster continues. The archive also has %s, from other restores or drills: see ballast "+
			"archive list. If you gave up a restore that had served callers, run the command again with its --history. Never apply a drill.",
			old, render.Count(len(others)-1, "other history", "other histories"))
	}
	s.args = append(s.args, "--history", old.String())
	for _, file := range s.identities {
		s.args = append(s.args, "--identity", file)
	}
	if s.until != "" {
		s.args = append(s.args, "--until", s.until)
	}
	return nil
}

func (s *oldSource) isArchive() bool { return slices.Contains(s.args, "--history") }

// warnOfArchiveFlags warns of the flags for archives, if the opened source is not an archive.
func (s *oldSource) warnOfArchiveFlags(a *cli.App) {
	a.WarnIgnored(!s.isArchive(), "for "+s.name+", which is not an archive", "history", "identity", "until")
}

// String implements dropped.Source.
func (s *oldSource) String() string { return s.name }

// saveInput copies a backup from standard input to a temporary file, because it is read twice.
func saveInput(in io.Reader) (path string, _ error) {
	file, err := os.CreateTemp("", "ballast-*.backup")
	if err != nil {
		return "", fmt.Errorf("a backup on standard input needs a writable temporary directory (TMPDIR): %w", err)
	}
	if err := errors.Join(copyChecked(file, in), file.Close()); err != nil {
		return "", errors.Join(err, os.Remove(file.Name()))
	}
	return file.Name(), nil
}

// copyChecked checks a backup while it copies, so that other input cannot fill the disk.
func copyChecked(to io.Writer, in io.Reader) error {
	from := bufio.NewReader(in)
	if _, err := from.Peek(1); errors.Is(err, io.EOF) {
		return errors.New("standard input is empty: write the source as - < BACKUP_FILE")
	}
	r, err := backup.NewReader(io.TeeReader(from, to))
	for err == nil {
		_, err = r.Next()
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return fmt.Errorf("standard input: %w", err)
}

// ownHistory returns the history that a cluster writes.
func ownHistory(ctx context.Context, c *client.Client) (archive.History, error) {
	status, err := c.Operator().LeaderStatus(ctx)
	if err != nil {
		return archive.History{}, cli.OperatorError(err)
	}
	cluster, err := uuid.Parse(status.GetClusterId())
	return archive.History{Cluster: cluster, Epoch: status.GetRecoveryEpoch()}, err
}

// Outline implements dropped.Source.
func (s *oldSource) Outline(ctx context.Context) (*oldhistory.Outline, error) {
	outline := &oldhistory.Outline{}
	return outline, s.read(ctx, outline.Read)
}

// Rest implements dropped.Source.
func (s *oldSource) Rest(ctx context.Context, after uint64) (*oldhistory.Rest, error) {
	rest := &oldhistory.Rest{}
	return rest, s.read(ctx, rest.Read, "--after", fmt.Sprint(after))
}

func (s *oldSource) read(ctx context.Context, decode func(io.Reader) error, more ...string) error {
	daemon, err := cli.FindDaemon()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, daemon, slices.Concat(s.args, more)...)
	var said strings.Builder
	cmd.Stdin, cmd.Stderr = bytes.NewReader(s.input), &said
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	decoded := decode(out)
	_, _ = io.Copy(io.Discard, out) // so that it can end; Wait reports its failure
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%s cannot be read completely (%w): %s", s.name, err, strings.TrimSpace(said.String()))
	}
	if decoded != nil {
		return fmt.Errorf("the output of %s cannot be read: check that it is the same release as ballast: %w", daemon, decoded)
	}
	return nil
}
