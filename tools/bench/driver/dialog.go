package driver

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
)

// Dialog is a running program that prints one line for each line of its input.
type Dialog struct {
	// PID is the program's process id.
	PID int

	in      io.Writer
	answers *bufio.Scanner
}

// StartDialog starts a program, which must end when its input ends. The run or turn waits for
// that. ctx must be the context of cmd.
func (r *Run) StartDialog(ctx context.Context, cmd *exec.Cmd) (*Dialog, error) {
	cmd.Stderr = os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	r.Cleanup(func() error {
		err := errors.Join(in.Close(), cmd.Wait())
		if ctx.Err() != nil { // the program was killed
			return nil
		}
		return err
	})
	return &Dialog{cmd.Process.Pid, in, bufio.NewScanner(out)}, nil
}

// Ask sends a line, and returns the program's answer.
func (d *Dialog) Ask(line string) (string, error) {
	if _, err := fmt.Fprintln(d.in, line); err != nil || !d.answers.Scan() {
		return "", errors.New("the caller's program has ended")
	}
	return d.answers.Text(), nil
}
