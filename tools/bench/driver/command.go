package driver

import (
	"cmp"
	"context"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// Command completes the command of a benchmark with the flags that all of them have. rounds is the
// default of --rounds. The command prints and saves the report, even if measure fails halfway.
func Command(cmd *cobra.Command, rounds int, measure func(ctx context.Context, r *Run, args []string) error) *cobra.Command {
	r := &Run{report: &report{}}
	f := cmd.Flags()
	programs := f.StringArray("ballastd", nil, "a ballastd to measure, as `[NAME=]PATH`; repeat it to compare builds "+
		"(default: the one beside this program)")
	f.StringVar(&r.Dir, "dir", ".", "a `folder` on the disk to measure")
	f.StringVar(&r.Out, "out", filepath.Join(".cache", cmd.Name()), "the `folder` for report.md, report.json and other results")
	f.IntVar(&r.Rounds, "rounds", rounds, "turns that each subject has, in the order A B B A")
	f.BoolVar(&r.Smoke, "smoke", false, "shorten the pauses: shows that the benchmark works, and measures nothing")
	f.BoolVar(&r.keep, "keep", false, "leave the servers' data and logs in --dir")
	if cmd.Args == nil {
		cmd.Args = cobra.NoArgs
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		r.began = time.Now()
		r.progress = cmd.ErrOrStderr()
		if r.Programs, err = parsePrograms(*programs); err != nil {
			return err
		}
		if r.Dir, err = filepath.Abs(r.Dir); err != nil {
			return err
		}
		if err := errors.Join(AtLeast("rounds", r.Rounds, 1), os.MkdirAll(r.Dir, 0o755), os.MkdirAll(r.Out, 0o755)); err != nil {
			return err
		}
		err = r.inFolder(".ballastbench-", func() error {
			return r.watchRoom(cmd.Context(), func(ctx context.Context) error { return measure(ctx, r, args) })
		})
		return errors.Join(err, r.publish(cmd.OutOrStdout()))
	}
	return cmd
}

func (r *Run) publish(out io.Writer) error {
	if len(r.report.Tables) == 0 {
		return nil
	}
	text := r.report.markdown() + fmt.Sprintf("Medians of the rounds (%d), and in brackets their range. %d processors, %s, %v.\n",
		r.Rounds, runtime.NumCPU(), runtime.Version(), time.Since(r.began).Round(time.Second))
	if r.Smoke {
		text += "This was a smoke run: the figures mean nothing.\n"
	}
	fmt.Fprint(out, text)
	data, err := json.MarshalIndent(r.report, "", "  ")
	return errors.Join(err, r.Save("report.md", text), r.Save("report.json", string(data)))
}

// AtLeast returns an error if the value of a flag is too small.
func AtLeast[T cmp.Ordered](flag string, value, least T) error {
	if value < least {
		return fmt.Errorf("--%s is %v: want at least %v", flag, value, least)
	}
	return nil
}

// Among returns an error if a flag has an unknown value.
func Among(flag string, values []string, known ...string) error {
	for _, value := range values {
		if !slices.Contains(known, value) {
			return fmt.Errorf("--%s has %q: want %s", flag, value, strings.Join(known, " or "))
		}
	}
	return nil
}

// Program is a build of ballastd.
type Program struct {
	// Name heads its column.
	Name string
	path string // empty: that of this tree
}

func parsePrograms(flags []string) (programs []Program, err error) {
	if len(flags) == 0 {
		return []Program{{Name: "ballast"}}, nil
	}
	for _, flag := range flags {
		name, path, named := strings.Cut(flag, "=")
		if !named {
			name, path = "ballast", flag
		}
		if slices.ContainsFunc(programs, func(p Program) bool { return p.Name == name }) {
			return nil, fmt.Errorf("--ballastd has two programs named %q: give each a name, as NAME=PATH", name)
		}
		if path, err = exec.LookPath(path); err != nil {
			return nil, fmt.Errorf("--ballastd: %w", err)
		}
		if path, err = filepath.Abs(path); err != nil {
			return nil, err
		}
		programs = append(programs, Program{name, path})
	}
	return programs, nil
}

// locate returns the program's path. Empty means that it has to be built from this tree.
func (p Program) locate(withFaults bool) (string, error) {
	switch {
	case p.path == "" && withFaults:
		return "", nil
	case p.path == "":
		self, err := os.Executable()
		beside, _ := exec.LookPath(filepath.Join(filepath.Dir(self), "ballastd")) // empty if there is none
		return beside, err
	case !withFaults:
		return p.path, nil
	}
	info, err := buildinfo.ReadFile(p.path)
	if err != nil {
		return "", err
	}
	for _, setting := range info.Settings {
		if setting.Key == "-tags" && strings.Contains(setting.Value, "faults") {
			return p.path, nil
		}
	}
	return "", fmt.Errorf("this benchmark injects faults, and %s would ignore them: build it with -tags faults", p.path)
}
