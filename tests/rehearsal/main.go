// Command rehearsal runs the jobs of a GitHub workflow on this machine, for the commit HEAD. Each
// job gets a fresh Debian root that has only what the job's image has, and nothing is uploaded.
// It needs root, debootstrap and micromamba. Run it at the top of the repository: `make rehearse`.
//
// image.sh makes the roots, enter.sh runs a step in one, actions.sh stands in for the actions, and
// uploads.sh for the programs that publish.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

func main() {
	file := flag.String("workflow", ".github/workflows/release.yaml", "the workflow to rehearse")
	tag := flag.String("tag", "v0.0.0", "the tag that was pushed")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, *file, *tag, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "rehearsal:", err)
		os.Exit(1)
	}
}

// run rehearses the named jobs, or all jobs if names is empty. It goes on after a job has failed.
func run(ctx context.Context, file, tag string, names []string) error {
	jobs, err := readJobs(".", file, nil)
	if err != nil {
		return err
	}
	if jobs, err = choose(jobs, names); err != nil {
		return err
	}
	if os.Getuid() != 0 {
		return errors.New("it needs root, because it makes namespaces and mounts")
	}
	if command(ctx, "git", "diff", "--quiet", "HEAD", "--", ".github").Run() != nil {
		return errors.New("the workflows have changes that the commit HEAD lacks: commit them first")
	}
	var verdicts []string
	var failures []error
	for _, j := range jobs {
		if ctx.Err() != nil {
			failures = append(failures, fmt.Errorf("job %s was not started: %w", j.name, context.Cause(ctx)))
			continue
		}
		start := time.Now()
		verdict := "ok"
		if err := rehearse(ctx, j, tag); err != nil {
			verdict = "FAILED"
			failures = append(failures, fmt.Errorf("job %s: %w", j.name, err))
		}
		verdicts = append(verdicts, fmt.Sprintf("job %s: %s, %.0f s", j.name, verdict, time.Since(start).Seconds()))
	}
	fmt.Printf("\n%s\n", strings.Join(verdicts, "\n"))
	return errors.Join(failures...)
}

// choose returns the jobs with these names, or all jobs if names is empty.
func choose(jobs []job, names []string) ([]job, error) {
	var known []string
	for _, j := range jobs {
		known = append(known, j.name)
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("there is no job %q. The jobs are: %s", name, strings.Join(known, " "))
		}
	}
	return slices.DeleteFunc(jobs, func(j job) bool { return len(names) > 0 && !slices.Contains(names, j.name) }), nil
}
