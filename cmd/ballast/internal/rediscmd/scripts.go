// Package rediscmd has the commands of ballast redis, which move balances, and draft and check
// declarations of scripts.
package rediscmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/migrate/scriptcheck"
)

// redisScriptView is a script that was refused or read from a file, in JSON.
type redisScriptView struct {
	SHA1     string `json:"sha1"`
	Times    uint64 `json:"times"`
	LastTime string `json:"last_time"`
	File     string `json:"file,omitempty"`
	// Text is the start of the script; empty if only its hash was sent.
	Text  string `json:"text"`
	Draft string `json:"draft"`

	last int64
}

// NewRedisCommand returns "ballast redis" with its verbs.
func NewRedisCommand(a *cli.App) *cobra.Command {
	return cli.Noun("redis", "Move programs from Redis to Ballast", newMoveCommand(a), newRedisScriptsCommand(a))
}

func newRedisScriptsCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "scripts [SCRIPT...]",
		Short: "Draft declarations of Lua scripts",
		Long: "Draft a declaration for each SCRIPT file. Without files, draft those that the members have refused since they\n" +
			"started, the most frequent first. Each script runs here, on a scratch Redis in memory, and its draft says what\n" +
			"it did. Replace every \"?\", run ballast redis scripts check, name the file in redis_scripts, and restart the\n" +
			"members one by one.",
		Example: "  ballast redis scripts >> scripts.toml\n  ballast redis scripts charge.lua\n  ballast redis scripts check scripts.toml",
		Args:    cli.Args("[SCRIPT...]"),
		RunE: func(cmd *cobra.Command, files []string) error {
			found, err := scriptFiles(files)
			if len(files) == 0 {
				found, err = refusedScripts(cmd.Context(), a)
			}
			if err != nil {
				return err
			}
			for _, v := range found {
				if v.Draft, err = scriptcheck.Draft(cmd.Context(), v.SHA1, v.Text); err != nil {
					return err
				}
			}
			return writeDrafts(a, found)
		},
	}
	cmd.AddCommand(newRedisScriptsCheckCommand(a))
	return cmd
}

func scriptFiles(names []string) (all []*redisScriptView, err error) {
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		all = append(all, &redisScriptView{SHA1: scripts.Hash(string(text)), File: name, Text: string(text)})
	}
	return all, nil
}

func writeDrafts(a *cli.App, all []*redisScriptView) error {
	if a.Format != render.Table {
		g := &render.Grid{
			Columns: []render.Column{{Name: "sha1"}, {Name: "times", Right: true}, {Name: "last_time", Time: true}, {Name: "text"}},
		}
		for _, v := range all {
			g.Add(v.SHA1, fmt.Sprint(v.Times), v.LastTime, v.Text)
		}
		return a.Write(g, map[string]any{"scripts": all})
	}
	if len(all) == 0 {
		a.Note("The members have refused no scripts since they started.")
	}
	for _, v := range all {
		origin := fmt.Sprintf("Sent %s, last at %s.", render.Count(v.Times, "time", "times"), v.LastTime)
		if v.File != "" {
			origin = fmt.Sprintf("From %q. The SHA-1 matches only if the program sends exactly these bytes.", v.File)
		}
		if _, err := fmt.Fprintf(a.Out, "# %s\n%s\n", origin, v.Draft); err != nil {
			return err
		}
	}
	return nil
}

// refusedScripts combines the scripts that all members have refused.
func refusedScripts(ctx context.Context, a *cli.App) ([]*redisScriptView, error) {
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	o := c.Operator()
	byHash := map[string]*redisScriptView{}
	var last error
	answered := false
	for _, m := range o.StatusOfAll(ctx) {
		err := m.Err
		if err == nil {
			found, failed := o.RedisScripts(ctx, m.Endpoint)
			for _, s := range found {
				v := byHash[s.GetSha1()]
				if v == nil {
					v = &redisScriptView{SHA1: s.GetSha1()}
					byHash[v.SHA1] = v
				}
				v.Times += s.GetTimes()
				v.Text = cmp.Or(v.Text, s.GetText())
				v.last = max(v.last, s.GetLastTime())
			}
			err, answered = failed, answered || failed == nil
		}
		if err != nil {
			last = err
			a.Note("%s did not list its scripts, so they are missing here: %s", m.Endpoint, cli.InWords(err))
		}
	}
	if !answered {
		return nil, cli.OperatorError(last)
	}
	all := slices.SortedFunc(maps.Values(byHash), func(a, b *redisScriptView) int {
		return cmp.Or(cmp.Compare(b.Times, a.Times), strings.Compare(a.SHA1, b.SHA1))
	})
	for _, v := range all {
		v.LastTime = timetext.Format(v.last)
	}
	return all, nil
}
