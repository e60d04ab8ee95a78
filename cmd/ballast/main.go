// Command ballast is the command line of a Ballast cluster: balances, ledgers, imports, the cluster
// itself. `ballast help` lists the commands, and docs/reference/cli.md describes them.
//
// The commands for money and books are in this package. The others are in internal/*cmd, and
// internal/cli has what all of them share.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/heap"
)

func main() {
	interrupts := make(chan os.Signal, 1)
	// A shell's background job and a container's first process cannot end by SIGINT.
	if !signal.Ignored(os.Interrupt) && os.Getpid() != 1 {
		signal.Notify(interrupts, os.Interrupt)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	go heap.Limit()
	code := run(ctx, os.Args[1:], cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr})
	stop()
	signal.Stop(interrupts)
	if len(interrupts) > 0 && !runsUntilStopped(os.Args[1:]) {
		endByInterrupt()
	}
	os.Exit(code)
}
