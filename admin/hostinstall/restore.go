package hostinstall

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/durable"
)

const (
	// RestoredFile tells the data of an unfinished restore from an old member's data.
	RestoredFile = configDir + "restored"
)

// Restore describes a run of ballastd restore.
type Restore struct {
	// Key is one line that identifies the source and the moment.
	Key  string
	Args []string
	// Archive has the environment and the files that give access to the archive.
	Archive clusterplan.Worker
}

// restoration is a running ballastd restore.
type restoration struct {
	key string
	// dir has the archive's files. It is in memory.
	dir                string
	cmd                *exec.Cmd
	backup             io.WriteCloser
	report, complaints strings.Builder
}

// BeginRestore starts ballastd restore as the member's user.
func (a *Agent) BeginRestore(r Restore, _ *None) (err error) {
	in := &installation{system: Local{}, root: "/"}
	dir, err := os.MkdirTemp("/run", "ballast-restore.")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			a.restoring, err = nil, errors.Join(err, os.RemoveAll(dir))
		}
	}()
	if _, err := in.protect(dir, memberUser, 0o750); err != nil {
		return err
	}
	for name, content := range r.Archive.Files {
		key := file{path: filepath.Join(dir, filepath.Base(name)), group: memberUser, mode: 0o640, content: content}
		if _, err := in.write(a.ctx, key); err != nil {
			return err
		}
	}
	args := []string{"-u", memberUser, "-g", memberUser}
	for _, group := range []string{archiveUser, "ballast-trial-restore"} { // for a folder, into which 0.14.0 wrote with both
		if _, _, err := in.system.Owner(group); err == nil {
			args = append(args, "-G", group)
		}
	}
	args = append(args, "--", "/usr/bin/ballastd", "restore", "--config", memberConfig)
	run := &restoration{key: r.Key, dir: dir, cmd: exec.CommandContext(a.ctx, "runuser", append(args, r.Args...)...)}
	run.cmd.Dir, run.cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH")}
	run.cmd.Stdout, run.cmd.Stderr = &run.report, &run.complaints
	for name, value := range r.Archive.Env {
		run.cmd.Env = append(run.cmd.Env, name+"="+value)
	}
	if run.backup, err = run.cmd.StdinPipe(); err != nil {
		return err
	}
	a.restoring = run
	return run.cmd.Start()
}

// FeedRestore passes the next piece of a backup on.
func (a *Agent) FeedRestore(piece []byte, _ *None) error {
	_, err := a.restoring.backup.Write(piece)
	return err
}

// FinishRestore waits for the restore, and returns what it has printed.
func (a *Agent) FinishRestore(_ None, report *string) error {
	run := a.restoring
	a.restoring = nil
	defer os.RemoveAll(run.dir)
	err := errors.Join(run.backup.Close(), run.cmd.Wait())
	*report = run.complaints.String() + run.report.String()
	if err != nil {
		return fmt.Errorf("ballastd restore: %w\n%s", err, strings.TrimSpace(*report))
	}
	return durable.WriteFile(RestoredFile, []byte(run.key+"\n"+*report), 0o600)
}

// CompleteRestore records that all members have the restored data.
func (a *Agent) CompleteRestore(_ None, _ *None) error { return durable.Remove(RestoredFile) }
