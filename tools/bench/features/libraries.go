package features

import (
	"context"
	"os/exec"
	"strings"
)

// The programs of the libraries read lines. A line has the name of a call and its jobs, with tabs
// between them. A job has its fields with spaces between them. When all jobs of a line are done,
// the program prints an empty line. If a call fails, the program ends.

func connectPython(ctx context.Context, s *shop) (caller, error) {
	cmd, err := s.checkout.Python(ctx, nil, "sdk/python/bench/features.py")
	if err != nil {
		return caller{}, err
	}
	return s.startLibrary(ctx, cmd)
}

func connectNode(ctx context.Context, s *shop) (caller, error) {
	cmd, err := s.checkout.Node(ctx, "sdk/typescript/bench/features.mjs")
	if err != nil {
		return caller{}, err
	}
	return s.startLibrary(ctx, cmd)
}

func connectJava(ctx context.Context, s *shop) (caller, error) {
	cmd, err := s.checkout.Java(ctx, nil, "sdk/java/bench/Features.java")
	if err != nil {
		return caller{}, err
	}
	return s.startLibrary(ctx, cmd)
}

// startLibrary starts a program, which ends when the shop closes.
func (s *shop) startLibrary(ctx context.Context, cmd *exec.Cmd) (caller, error) {
	cmd.Env = append(cmd.Environ(), s.env()...)
	program, err := s.StartDialog(ctx, cmd)
	if err != nil {
		return caller{}, err
	}
	return caller{pid: program.PID, do: func(_ context.Context, c call, jobs []job) error {
		line := []string{c.name}
		for _, j := range jobs {
			line = append(line, j.expand("$id $account $other $reference"))
		}
		_, err := program.Ask(strings.Join(line, "\t"))
		return err
	}}, nil
}
