package main

import (
	"errors"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballastd/internal/logqueue"
	"github.com/ballastdb/ballast/cmd/ballastd/internal/recentlog"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/node"
	"github.com/ballastdb/ballast/server/systemd"
)

func runCommand(io stdio, log *logqueue.Queue) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run [--config FILE] [--data-dir D]",
		Short: "Run a member until SIGTERM or SIGINT",
		Long: "Run a member until SIGTERM or SIGINT. It loads renewed and withdrawn\n" +
			"certificates within 5 seconds. SIGHUP applies them and a new log_level at once;\nthe log says so.",
		Args: cobra.NoArgs,
	}
	load := configFlags(cmd, io)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		signal.Ignore(syscall.SIGPIPE) // or the member would end with the reader of its log
		cmd.SetErr(log)
		loaded, err := load()
		if err != nil {
			return err
		}
		certificates, err := node.OpenTLS(loaded.Config)
		if err != nil {
			return err
		}
		recent := recentlog.New(recentLogBytes)
		logger := newLogger(loaded.Config, log, recent)
		for _, v := range loaded.Values {
			logger.Debug("configured", "key", v.Key, "value", v.Text, "origin", v.Origin)
		}
		logUnknownVariables(logger, io.environment)
		logRefusedCalls(logger)
		r := &reloader{logger: logger, load: load, running: slices.Clone(loaded.Values), certificates: certificates, http: loaded.HTTPCertificate}
		defer r.onHangup()()
		defer r.watchCertificates(cmd.Context())()
		fatal := func(err error) {
			logFatal(logger, err)
			log.Flush()
			os.Exit(exitCode(failed(err)))
		}
		err = node.Run(cmd.Context(), node.Options{
			Config: loaded.Config, Values: loaded.Values, Planned: loaded.Planned, Configured: r.configured,
			TLS: certificates, Logger: logger, RecentLog: recent.Lines, DroppedLines: log.Dropped,
			Systemd: systemd.FromEnvironment(logger.Named("systemd")),
			Fatal:   fatal, Panics: panics.NewRecorder(logger, fatal),
		})
		return failed(startedWith(loaded, err))
	}
	return cmd
}

// logFatal logs the member's last message.
func logFatal(logger hclog.Logger, err error) {
	if bug, ok := errors.AsType[*panics.Error](err); ok {
		logger.Error("a bug has caused a panic", "stack", bug.Stack)
	}
	_, isEntry := errors.AsType[*fsm.FatalEntryError](err)
	switch {
	case isEntry:
		logger.Error("fatal: this process ends now, and the other members will meet the same bug: follow "+panics.Runbook, "error", err)
	case exitCode(failed(err)) == exitConfig:
		logger.Error("fatal: this process ends now; starting it again does not help", "error", err)
	default:
		logger.Error("fatal: this process ends now; starting it again is safe; if members keep crashing, see "+panics.Runbook, "error", err)
	}
}

// logUnknownVariables logs the variables that look like settings and have no effect.
func logUnknownVariables(logger hclog.Logger, environment []string) {
	var links []string
	for _, v := range config.UnknownVariables(environment) {
		switch {
		case v.ServiceLink:
			links = append(links, v.Name)
		case v.Nearest != "":
			logger.Warn("an unknown environment variable is ignored", "name", v.Name, "did_you_mean", v.Nearest)
		default:
			logger.Warn("an unknown environment variable is ignored", "name", v.Name)
		}
	}
	if len(links) > 0 {
		logger.Info("environment variables that Kubernetes sets for Services are ignored", "names", links)
	}
}

// recentLogBytes is how much of the newest log is kept for a debug bundle: some thousand lines.
const recentLogBytes = 1 << 20

// newLogger logs as configured. It also keeps lines of level info and above in memory.
func newLogger(c config.Config, log *logqueue.Queue, recent *recentlog.Ring) hclog.Logger {
	logger := hclog.NewInterceptLogger(&hclog.LoggerOptions{
		Name:       "ballastd",
		Level:      hclog.LevelFromString(c.LogLevel),
		Output:     log,
		JSONFormat: c.LogFormat == "json",
	})
	// No lower level, because debug lines about single calls may name accounts.
	logger.RegisterSink(recent.Sink(hclog.Info))
	log.OnGap(func(lines uint64) {
		logger.Error("log lines were dropped, because standard error did not accept them: check the program that reads standard error",
			"lines", lines)
	})
	return logger
}
