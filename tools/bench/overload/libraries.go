package overload

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// A library runs in a program of its own, so that it can come from another checkout. The program's
// last arguments are an account, a timeout in milliseconds, and the members' addresses. It prints a
// line when it is ready. For each line of its input it starts a call, and later prints that line
// again. If the call has failed, the line continues with a space and the reason.
var (
	//go:embed gocaller/main.go
	goCaller []byte
	//go:embed caller.cjs
	nodeCaller string
	//go:embed caller.py
	pythonCaller string
)

func connectGo(ctx context.Context, t *driver.Turn, to target) (call, error) {
	program, err := to.checkout.BuildGo(ctx, &t.Run, goCaller)
	if err != nil {
		return nil, err
	}
	return startLibrary(t, to, exec.CommandContext(ctx, program), func(m *driver.Member) string { return m.ClientAddress })
}

// connectNode makes calls with so many debits each. With single debits, a high load may overload
// Node itself.
func connectNode(debits int) func(context.Context, *driver.Turn, target) (call, error) {
	return func(ctx context.Context, t *driver.Turn, to target) (call, error) {
		cmd, err := to.checkout.Node(ctx, "--no-warnings", "--max-semi-space-size=64", "-e", nodeCaller, strconv.Itoa(debits))
		if err != nil {
			return nil, err
		}
		return startLibrary(t, to, cmd, to.httpURL)
	}
}

// connectPython makes calls from "asyncio" or from "threads".
func connectPython(style string) func(context.Context, *driver.Turn, target) (call, error) {
	return func(ctx context.Context, t *driver.Turn, to target) (call, error) {
		cmd, err := to.checkout.Python(ctx, nil, "-c", pythonCaller, style)
		if err != nil {
			return nil, err
		}
		return startLibrary(t, to, cmd, to.httpURL)
	}
}

func connectJava(ctx context.Context, t *driver.Turn, to target) (call, error) {
	source, err := filepath.Abs("sdk/java/bench/Overload.java")
	if err != nil {
		return nil, err
	}
	cmd, err := to.checkout.Java(ctx, nil, source)
	if err != nil {
		return nil, err
	}
	return startLibrary(t, to, cmd, to.httpURL)
}

func (to target) httpURL(m *driver.Member) string { return to.URL(m.HTTPAddress) }

func startLibrary(t *driver.Turn, to target, cmd *exec.Cmd, address func(*driver.Member) string) (call, error) {
	cmd.Args = append(cmd.Args, account, fmt.Sprint(to.deadline.Milliseconds()))
	for _, m := range to.members {
		cmd.Args = append(cmd.Args, address(m))
	}
	cmd.Dir = to.checkout.Dir
	cmd.Env = append(cmd.Environ(), to.Env()...)
	cmd.Stderr = os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	var reader sync.WaitGroup
	t.Cleanup(func() error {
		reader.Wait()
		if err := cmd.Wait(); cmd.ProcessState.String() != "signal: killed" {
			return errors.Join(errors.New("the library's program has ended by itself"), err)
		}
		return nil
	})
	lines := bufio.NewScanner(out)
	if !lines.Scan() {
		return nil, fmt.Errorf("the library in %s did not start: check that it is built or installed", to.checkout.Dir)
	}
	var waiting sync.Map
	reader.Go(func() {
		for lines.Scan() {
			number, failure, _ := strings.Cut(lines.Text(), " ")
			if answer, found := waiting.LoadAndDelete(number); found {
				answer.(chan string) <- failure
			}
		}
	})
	var calls atomic.Int64
	return func(ctx context.Context) error {
		number := strconv.FormatInt(calls.Add(1), 10)
		answer := make(chan string, 1)
		waiting.Store(number, answer)
		if _, err := fmt.Fprintln(in, number); err != nil {
			return err
		}
		select {
		case failure := <-answer:
			if failure != "" {
				return errors.New(failure)
			}
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}, nil
}
