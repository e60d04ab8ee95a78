package main

import (
	"os"
	"time"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

// endByInterrupt ends the process by SIGINT. After any exit code, even 130, a shell assumes that
// the command has handled Ctrl-C, and continues its script.
func endByInterrupt() {
	if self, err := os.FindProcess(os.Getpid()); err == nil && self.Signal(os.Interrupt) == nil {
		time.Sleep(time.Minute) // another thread may receive the signal
	}
}

// runsUntilStopped reports whether a signal is the ordinary end of a command line.
func runsUntilStopped(args []string) bool {
	cmd, words, _ := newRoot(&cli.App{}).Find(args)
	_ = cmd.ParseFlags(words) // run has reported the errors
	has := func(name string) bool {
		f := cmd.Flag(name)
		return f != nil && f.Value.String() != f.DefValue
	}
	if isAmong(cmd, "dev,watch,workers run,archive run,topup worker,redis move run,sink postgres,sink webhook,sink kafka,sink nats") {
		return !has("once") && !has("to-newest") && !has("limit")
	}
	return cmd.Flags().Changed("watch") || isAmong(cmd, "archive verify,certs ensure") && has("every")
}
