package callers

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os/exec"
	"strconv"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// The works. A job holds 10 minor units and then charges the cost. A meter's step is as large as
// the cost, so each cost that is added charges one step and holds the next.
const job, debit, balance, meter = "job", "debit", "balance", "meter"

// folder has the programs for Python and Node.
const folder = "tools/bench/callers/"

//go:embed gocaller/main.go
var goCaller []byte

// language is a way to write a service. start makes a process that ends with the run.
type language struct {
	name  string
	works []string
	// warmups multiplies --warmup for a language that is compiled while it runs.
	warmups int
	start   starter
}

type starter func(context.Context, *driver.Run, *system) (process, error)

func (l language) row(work string) string { return l.name + ": " + work }

func languages() []language {
	all := []string{job, debit, balance, meter}
	return []language{
		{"Python, asyncio", all, 1, startPython("with_asyncio.py")},
		{"Python, threads", all, 1, startPython("with_threads.py")},
		{"FastAPI", []string{job}, 1, startFastAPI},
		{"TypeScript", all, 3, startNode},
		{"Java", []string{job, debit, balance}, 10, startJava}, // the library has no meters
		{"Go", all, 1, startGo},
	}
}

func startPython(program string) starter {
	return func(ctx context.Context, r *driver.Run, s *system) (process, error) {
		cmd, err := s.checkout.Python(ctx, []string{"psycopg"}, folder+program)
		if err != nil {
			return process{}, err
		}
		return startProgram(ctx, r, s, cmd)
	}
}

func startNode(ctx context.Context, r *driver.Run, s *system) (process, error) {
	cmd, err := s.checkout.Node(ctx, folder+"caller.mjs")
	if err := errors.Join(err, driver.Needs(folder+"node_modules/pg")); err != nil {
		return process{}, err
	}
	return startProgram(ctx, r, s, cmd)
}

func startJava(ctx context.Context, r *driver.Run, s *system) (process, error) {
	cmd, err := s.checkout.Java(ctx, []string{"/usr/share/java/postgresql.jar"}, "sdk/java/bench/Callers.java")
	if err != nil {
		return process{}, err
	}
	return startProgram(ctx, r, s, cmd)
}

func startGo(ctx context.Context, r *driver.Run, s *system) (process, error) {
	program, err := s.checkout.BuildGo(ctx, r, goCaller)
	if err != nil {
		return process{}, err
	}
	return startProgram(ctx, r, s, exec.CommandContext(ctx, program))
}

// startProgram starts a program that calls what SYSTEM names: ballast or postgres. Its last
// arguments are the callers' accounts. Each line of its input has a work, a number of callers and
// the milliseconds of a load. The program answers with its count. If a call fails, it ends.
func startProgram(ctx context.Context, r *driver.Run, s *system, cmd *exec.Cmd) (process, error) {
	cmd.Args = append(cmd.Args, s.accounts...)
	cmd.Env = append(cmd.Environ(), s.env...)
	program, err := r.StartDialog(ctx, cmd)
	if err != nil {
		return process{}, err
	}
	return process{program.PID, func(_ context.Context, l load) (int64, error) {
		count, err := program.Ask(fmt.Sprint(l.work, " ", l.callers, " ", l.length.Milliseconds()))
		if err != nil {
			return 0, err
		}
		return strconv.ParseInt(count, 10, 64)
	}}, nil
}
