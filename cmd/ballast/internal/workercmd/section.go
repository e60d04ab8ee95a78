package workercmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/heap"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/views/doctor"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/archiver"
	"github.com/ballastdb/ballast/workers/pgsink"
	"github.com/ballastdb/ballast/workers/runner"
	"github.com/ballastdb/ballast/workers/workersfile"
)

// Commands builds all commands of ballast. A section runs the single command of its kind.
type Commands func(*cli.App) *cobra.Command

// RunWorkers runs the sections of a file until ctx ends. caller has the variables with which they
// reach the cluster, and state is the directory that records stopped sections.
func (commands Commands) RunWorkers(ctx context.Context, a *cli.App, caller map[string]string, file, state string) error {
	jobs, err := workersfile.Load(file, func(name string) string { return caller[name] })
	if err != nil {
		return cli.Usagef("%s: %v", file, err)
	}
	if err := os.MkdirAll(state, 0o755); err != nil {
		return explainState(err)
	}
	heap.KeepSmall()
	var writing sync.Mutex
	var sections []runner.Section
	for _, job := range jobs {
		log := &sectionLog{to: a.Err, writing: &writing, prefix: "[" + job.Name + "] "}
		s := &section{
			Job: job, commands: commands, caller: caller, timeout: a.Timeout,
			streams: cli.Streams{Out: log, Err: log}, logger: hclog.New(&hclog.LoggerOptions{Output: log}),
		}
		if job.Ignored != nil {
			s.logger.Warn("one section cannot have these variables, so they have no effect", "variables", job.Ignored)
		}
		sections = append(sections, runner.Section{
			Name: job.Name, Work: s.work, Report: s.report, Logger: s.logger,
			EndsLast: job.Kind.Name == workerkind.Archiver, // the others may need seconds, and callers keep writing
		})
	}
	runner.Run(ctx, runner.State(state), sections)
	return nil
}

type section struct {
	workersfile.Job
	commands Commands
	caller   map[string]string
	timeout  time.Duration
	streams  cli.Streams
	logger   hclog.Logger
}

// work runs the section's command with new flags and a new client.
func (s *section) work(ctx context.Context) error {
	if s.Err != nil {
		return s.Err
	}
	a := cli.NewSection(s.streams, s.caller, s.Env)
	defer a.Close()
	root := s.commands(a)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	root.SetArgs(append([]string{"--timeout=" + s.timeout.String()}, s.Args...))
	err := root.ExecuteContext(ctx)
	if err == nil || panics.Is(err) {
		return err
	}
	if cli.NeedsTLS(err) {
		return errors.New(strings.TrimSuffix(doctor.CertificatesMissing, "."))
	}
	return errors.New(cli.InWords(err)) // which has no secrets
}

// report reports a problem with the section's credentials, or else with those of the process.
func (s *section) report(ctx context.Context, problem func() string) {
	a := cli.NewSection(s.streams, s.caller, s.Env)
	c, err := a.Connect()
	if err != nil {
		a = cli.NewSection(s.streams, s.caller, nil)
		c, err = a.Connect()
	}
	if err != nil {
		s.logger.Warn("ballast status cannot show this section's problem", "error", err)
		return
	}
	defer a.Close()
	state := func() workers.State { return workers.State{Standby: true, Problem: problem()} }
	var reporting panics.Group
	for _, name := range s.workerNames() {
		reporting.Go(func() {
			workers.ReportIdle(ctx, c, workers.Worker{Kind: s.Kind.Name, Name: name, Certificate: a.Cert, State: state, Logger: s.logger})
		})
	}
	reporting.Wait()
}

// workerNames returns the names under which the section reports while it runs.
func (s *section) workerNames() []string {
	name := s.Flag("name")
	switch s.Kind.Name {
	case workerkind.Archiver, workerkind.TrialRestore:
		name = archiver.WorkerName(s.Target)
	case workerkind.TopUp:
		name = "all"
	case workerkind.Postgres:
		env := cli.NewSection(s.streams, s.caller, s.Env).Getenv
		config := pgsink.Config{Connect: s.Target, Env: env, Schema: cmp.Or(s.Flag("schema"), pgsink.DefaultSchema)}
		name, _ = config.WorkerName() // the section's problem has that error
	case workerkind.Webhook:
		if slices.Contains(s.Args, "--separate-renewals") {
			return []string{name, name + workerkind.UrgentSuffix}
		}
	}
	return []string{cmp.Or(name, s.Name)}
}

// sectionLog puts the name of a section before each line, and keeps the lines of sections apart.
type sectionLog struct {
	to      io.Writer
	writing *sync.Mutex
	prefix  string
	// rest is the beginning of a line.
	rest []byte
}

func (l *sectionLog) Write(text []byte) (int, error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.rest = append(l.rest, text...)
	for {
		line, rest, complete := bytes.Cut(l.rest, []byte("\n"))
		if !complete {
			return len(text), nil
		}
		fmt.Fprintf(l.to, "%s%s\n", l.prefix, line)
		l.rest = rest
	}
}
