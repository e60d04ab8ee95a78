package features

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// The programs of the libraries read lines. A line has the name of a call and its jobs, with tabs
// between them. A job has its fields with spaces between them. When all jobs of a line are done,
// the program prints an empty line. If a call fails, the program ends.

func connectPython(ctx context.Context, s *shop) (caller, error) {
	if exec.CommandContext(ctx, s.python, "-c", "import httpx").Run() != nil {
		return caller{}, missing("a Python with httpx")
	}
	cmd := exec.CommandContext(ctx, s.python, "sdk/python/bench/features.py")
	cmd.Env = []string{"PYTHONPATH=" + filepath.Join(s.checkout, "sdk/python/src")}
	return s.startLibrary(cmd)
}

func connectNode(ctx context.Context, s *shop) (caller, error) {
	library := filepath.Join(s.checkout, "sdk/typescript/dist/index.js")
	return s.startLibrary(exec.CommandContext(ctx, "node", "sdk/typescript/bench/features.mjs", library), library)
}

func connectJava(ctx context.Context, s *shop) (caller, error) {
	classes := []string{filepath.Join(s.checkout, "sdk/java/target/classes"), "/usr/share/java/gson.jar"}
	return s.startLibrary(exec.CommandContext(ctx, "java", "-cp", strings.Join(classes, ":"), "sdk/java/bench/Features.java"), classes...)
}

// missing is the error of a row that is not run.
type missing string

func (m missing) Error() string { return "It needs " + string(m) }
func (missing) Unwrap() error   { return exec.ErrNotFound }

// startLibrary starts a program that needs some files. The program ends when the shop closes.
func (s *shop) startLibrary(cmd *exec.Cmd, files ...string) (caller, error) {
	for _, file := range files {
		if _, err := os.Stat(file); err != nil {
			return caller{}, missing(file)
		}
	}
	cmd.Env, cmd.Stderr = append(s.env(), cmd.Env...), os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return caller{}, err
	}
	if err := cmd.Start(); err != nil {
		return caller{}, err
	}
	s.Cleanup(func() error { return errors.Join(in.Close(), cmd.Wait()) })
	answers := bufio.NewScanner(out)
	return caller{pid: cmd.Process.Pid, do: func(_ context.Context, c call, jobs []job) error {
		line := []string{c.name}
		for _, j := range jobs {
			line = append(line, j.expand("$id $account $other $reference"))
		}
		if _, err := fmt.Fprintln(in, strings.Join(line, "\t")); err != nil || !answers.Scan() {
			return errors.New("the library's program has ended")
		}
		return nil
	}}, nil
}
