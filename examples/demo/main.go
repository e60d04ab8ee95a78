// Command demo shows in under a minute what Ballast is for. Callers pay from prepaid accounts and
// retry as real programs do. Meanwhile the leader is killed twice. At the end, every payment is
// compared with the books.
//
// It runs a cluster of three real members on this machine, in a temporary folder that it removes.
// With --record it also writes its output as an SVG that plays in a browser.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	o := options{}
	flag.StringVar(&o.program, "ballastd", "bin/ballastd", "`path` of ballastd")
	flag.IntVar(&o.port, "port", 7600, "lowest `port`; the demo uses some 30 above it")
	flag.DurationVar(&o.load, "load", 24*time.Second, "how long callers pay")
	record := flag.String("record", "", "write an animated SVG to this `file`")
	flag.Parse()

	screen := newScreen(os.Stdout)
	err := play(ctx, screen, o)
	if err == nil && *record != "" {
		err = os.WriteFile(*record, screen.svg(), 0o644)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		stop()
		os.Exit(1)
	}
}
