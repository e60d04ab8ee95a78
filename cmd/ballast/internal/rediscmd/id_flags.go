package rediscmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redisids"
	"github.com/ballastdb/ballast/migrate/redismove"
)

// IDFlags say where a Redis has the ids of changes that it has applied.
type IDFlags struct {
	scripts  string
	patterns []string
	accepted []string
}

// Given reports whether a flag was given.
func (f *IDFlags) Given() bool { return f.scripts != "" || len(f.patterns) > 0 }

// AddFlags defines the flags.
func (f *IDFlags) AddFlags(flags *pflag.FlagSet) {
	flags.StringVar(&f.scripts, "scripts", "", "`file` with the declarations of scripts, whose ids are brought too")
	flags.StringSliceVar(&f.patterns, "ids", nil, "`patterns` of all keys that remember applied ids, such as 'paid:*'")
}

// AddAcceptFlag defines --accept for a command that calls CheckComplete.
func (f *IDFlags) AddAcceptFlag(cmd *cobra.Command) {
	addAcceptFlag(cmd, &f.accepted, redismove.AcceptRisks)
}

// CheckComplete returns an error if ids may be left behind, unless the operator has accepted that.
func (f *IDFlags) CheckComplete(ctx context.Context, rules *redisids.Rules, balances *redisbook.Book) error {
	if len(f.accepted) > 0 {
		return nil
	}
	gaps, err := rules.FindGaps(ctx, balances)
	if err != nil || len(gaps) == 0 {
		return err
	}
	var reasons []string
	for _, gap := range gaps {
		reasons = append(reasons, gap.Finding+". "+gap.Advice+", import with --accept ids")
	}
	return fmt.Errorf("nothing was imported: %s", strings.Join(reasons, ".\nAlso, "))
}

// Rules returns the rules that the flags describe.
func (f *IDFlags) Rules(ctx context.Context, a *cli.App, balances *redisbook.Book) (*redisids.Rules, error) {
	var declared scripts.Scripts
	var sources map[string]string
	if f.scripts != "" {
		text, err := os.ReadFile(f.scripts)
		if err != nil {
			return nil, err
		}
		if declared, err = scripts.Parse(string(text)); err != nil {
			return nil, fmt.Errorf("%s: %w", f.scripts, err)
		}
		if sources, err = scriptSources(ctx, a, declared, filepath.Dir(f.scripts), nil); err != nil {
			return nil, err
		}
	}
	rules, err := redisids.NewRules(ctx, declared, sources, f.patterns, balances)
	if err != nil && ctx.Err() == nil {
		return nil, cli.Usagef("--ids %v", err)
	}
	return rules, err
}
