package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/doctor"
	"github.com/ballastdb/ballast/internal/render"
)

// doctorTimeout is the default timeout for examining all members. Each member needs some seconds to
// examine itself.
const doctorTimeout = 20 * time.Second

func newClusterDoctorCommand(a *app) *cobra.Command {
	var sinks []string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Find out what is wrong, and what to do",
		Long: "Check all members and the connections between them: clocks, disks, certificates, configuration and versions. It says " +
			"what is wrong, what to do and what not to do. It changes nothing. Exits with 1 if there is a warning or worse, and " +
			"with 3 if there is no leader.",
		Example: "  ballast cluster doctor\n" +
			"  ballast cluster doctor -o json | jq -r '.findings[].what'",
		Args: args(),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("timeout") {
			a.timeout = doctorTimeout
		}
		return a.bounded(func(ctx context.Context, c *client.Client, _ []string) error {
			evidence, err := a.evidence(ctx, c)
			if err != nil {
				return err
			}
			evidence.Sinks = lookAtSinks(ctx, sinks)
			view := viewDoctor(evidence)
			if err := a.writeDoctor(view); err != nil {
				return err
			}
			return view.verdict()
		})(cmd, args)
	}
	cmd.Flags().StringSliceVar(&sinks, "sink", nil, "also check the sink with this --status-address, a `host:port`; can be repeated")
	return cmd
}

// verdict returns the command's exit code. The findings were already shown.
func (v *doctorView) verdict() error {
	switch {
	case v.Leader == "":
		return codeError{code: exitUnavailable}
	case v.Worst >= doctor.Warning:
		return codeError{code: exitFailed}
	}
	return nil
}

func (a *app) writeDoctor(v *doctorView) error {
	if a.format != render.Table {
		return a.write(v.grid(), v)
	}
	v.text(a)
	return nil
}

func (v *doctorView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "severity"}, {Name: "check"}, {Name: "member"}, {Name: "what"}, {Name: "do"}, {Name: "do_not"}, {Name: "page"},
	}}
	for _, f := range v.Findings {
		g.Add(f.Severity.String(), f.Check, f.Member, f.What, f.Do, f.DoNot, f.Page)
	}
	return g
}

// text shows the findings for people. The sentences are too long for a table.
func (v *doctorView) text(a *app) {
	answered, examined := 0, 0
	for _, m := range v.Members {
		if m.Answered {
			answered++
		}
		if m.Examined {
			examined++
		}
	}
	for _, f := range v.Findings {
		about := f.Check
		if f.Member != "" {
			about = f.Member + ", " + f.Check
		}
		sayf(a.out, 4, "%s (%s): %s", paint(a.out, f.Severity, strings.ToUpper(f.Severity.String())), about, f.What)
		sayf(a.out, len("    do not: "), "    do:     %s\n    do not: %s", f.Do, strings.TrimPrefix(f.DoNot, "do not "))
		if f.Page != "" {
			sayf(a.out, 4, "    see:    %s", f.Page)
		}
	}
	found := "nothing is wrong"
	if len(v.Findings) > 0 {
		found = fmt.Sprintf("%d found, highest severity: %s", len(v.Findings), v.Worst)
	}
	sayf(a.out, 0, "%d of %d members answered, %d examined themselves and the others: %s", answered, len(v.Members), examined, found)
}
