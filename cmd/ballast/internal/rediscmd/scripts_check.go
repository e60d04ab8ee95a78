package rediscmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/scriptcheck"
)

// scriptCheckView is the check of one declaration, in JSON.
type scriptCheckView struct {
	SHA1 string `json:"sha1"`
	Do   string `json:"do"`
	// Result is "agrees", "differs" or "not checked". Problem says why it was not checked.
	Result  string `json:"result"`
	Problem string `json:"problem,omitempty"`
	scriptcheck.Report
}

func newRedisScriptsCheckCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE [SCRIPT...]",
		Short: "Compare declarations with their scripts",
		Long: "Run each script that FILE declares on a scratch Redis in memory, beside its declaration, and print the first\n" +
			"difference in balances or answers. A script's text comes from its declaration, the SCRIPT files, the .lua\n" +
			"files beside FILE, or the members that refused it.\n\n" +
			"Exit codes: 0 all agree; 5 one differs; 6 one could not be checked.",
		Example: "  ballast redis scripts check scripts.toml\n  ballast redis scripts check scripts.toml lua/*.lua",
		Args:    cli.Args("FILE", "[SCRIPT...]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := os.ReadFile(args[0])
			if err != nil {
				return err
			}
			declared, err := scripts.Parse(string(file))
			switch {
			case err != nil:
				return cli.CodeError{Code: cli.ExitNotCompared, Err: fmt.Errorf("%s: %w", args[0], err)}
			case len(declared) == 0:
				err := fmt.Errorf("%s declares no script. To draft declarations, run ballast redis scripts", args[0])
				return cli.CodeError{Code: cli.ExitNotCompared, Err: err}
			}
			sources, err := scriptSources(cmd.Context(), a, declared, filepath.Dir(args[0]), args[1:])
			if err != nil {
				return err
			}
			var views []scriptCheckView
			for _, hash := range slices.Sorted(maps.Keys(declared)) {
				views = append(views, checkScript(cmd.Context(), hash, sources[hash], declared[hash]))
			}
			return cmp.Or(cmd.Context().Err(), writeScriptChecks(a, views), scriptChecksExit(views))
		},
	}
}

// scriptSources returns the texts of scripts by their hashes. It asks the members only if a
// declared script is in no file.
func scriptSources(ctx context.Context, a *cli.App, declared scripts.Scripts, folder string, files []string) (map[string]string, error) {
	sources := map[string]string{}
	add := func(text string) {
		// A file often ends with a newline that the program does not send.
		for _, variant := range []string{text, strings.TrimRight(text, "\r\n"), strings.TrimSpace(text)} {
			sources[scripts.Hash(variant)] = variant
		}
	}
	for _, script := range declared {
		add(script.Source)
	}
	beside, _ := os.ReadDir(folder) // without them, other sources may do
	for _, entry := range beside {
		if filepath.Ext(entry.Name()) == ".lua" && !entry.IsDir() {
			files = append(files, filepath.Join(folder, entry.Name()))
		}
	}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		add(string(text))
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(declared)), func(hash string) bool { return sources[hash] == "" }) {
		return sources, nil
	}
	refused, _ := refusedScripts(ctx, a) // it has noted which members did not answer
	for _, v := range refused {
		add(v.Text)
	}
	return sources, nil
}

// Results of a check.
const (
	scriptAgrees     = "agrees"
	scriptDiffers    = "differs"
	scriptNotChecked = "not checked"
)

func checkScript(ctx context.Context, hash, source string, declared scripts.Script) scriptCheckView {
	v := scriptCheckView{SHA1: hash, Do: string(declared.Do), Result: scriptNotChecked}
	if source == "" {
		v.Problem = "no text with this SHA-1 was found. Give the script's file after the declarations"
		return v
	}
	report, err := scriptcheck.Check(ctx, source, declared)
	switch {
	case err != nil:
		v.Problem = err.Error()
	case len(report.Differences) > 0:
		v.Result, v.Report = scriptDiffers, report
	default:
		v.Result, v.Report = scriptAgrees, report
	}
	return v
}

func writeScriptChecks(a *cli.App, views []scriptCheckView) error {
	if a.Format != render.Table {
		g := &render.Grid{Columns: []render.Column{{Name: "sha1"}, {Name: "do"}, {Name: "result"}, {Name: "calls", Right: true}}}
		for _, v := range views {
			g.Add(v.SHA1, v.Do, v.Result, fmt.Sprint(v.Calls))
		}
		return a.Write(g, map[string]any{"scripts": views})
	}
	for _, v := range views {
		lines := []string{fmt.Sprintf("%s (%s) ", v.SHA1, v.Do)}
		switch v.Result {
		case scriptNotChecked:
			lines[0] += "was not checked: " + v.Problem + "."
		case scriptAgrees:
			lines[0] += "agrees with its declaration in " + render.Count(v.Calls, "call", "calls") + "."
			for _, warning := range v.Warnings {
				lines = append(lines, "Warning: "+warning)
			}
			for _, note := range v.Notes {
				lines = append(lines, "Note: "+note)
			}
		default:
			lines[0] += "differs from its declaration in " + v.Differences[0].In + ":"
			lines = append(lines, v.Differences[0].Lines()...)
		}
		if _, err := fmt.Fprintln(a.Out, strings.Join(lines, "\n  ")); err != nil {
			return err
		}
	}
	return nil
}

func scriptChecksExit(views []scriptCheckView) error {
	has := func(result string) bool {
		return slices.ContainsFunc(views, func(v scriptCheckView) bool { return v.Result == result })
	}
	switch {
	case has(scriptDiffers):
		return cli.CodeError{Code: cli.ExitDiffers}
	case has(scriptNotChecked):
		return cli.CodeError{Code: cli.ExitNotCompared}
	}
	return nil
}
