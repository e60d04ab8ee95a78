package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/render"
)

// FindDaemon looks for ballastd next to this program, then on PATH.
func FindDaemon() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	beside := filepath.Join(filepath.Dir(self), "ballastd")
	info, err := os.Stat(beside)
	switch {
	case err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0:
		return beside, nil
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", err
	}
	onPath, err := exec.LookPath("ballastd")
	if err != nil {
		return "", fmt.Errorf("there is no ballastd beside %s and none on PATH: build it with make build, or install it", self)
	}
	return filepath.Abs(onPath)
}

// RunDaemon runs a command that only ballastd has, with the output format of this run.
func (a *App) RunDaemon(ctx context.Context, args ...string) error {
	format := string(a.Format)
	if format == "" {
		format = string(render.Table)
	}
	return a.ExecDaemon(ctx, append(args, "-o", format)...)
}

// ExecDaemon runs ballastd, which reports errors itself.
func (a *App) ExecDaemon(ctx context.Context, args ...string) error {
	daemon, err := FindDaemon()
	if err != nil {
		return CodeError{Code: ExitFailed, Err: err}
	}
	cmd := exec.CommandContext(ctx, daemon, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = a.In, a.Out, a.Err
	cmd.Env = a.childEnvironment()
	err = cmd.Run()
	if _, ok := errors.AsType[*exec.ExitError](err); ok {
		return CodeError{Code: ExitFailed}
	}
	return err
}
