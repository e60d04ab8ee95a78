package main

import (
	"context"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

func TestEveryCommandWithAnOperationHasADryRun(t *testing.T) {
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		if cmd.Flags().Lookup("retry-refused") != nil && cmd.Flags().Lookup("dry-run") == nil {
			t.Errorf("%s has no --dry-run", cmd.CommandPath())
		}
		for _, child := range cmd.Commands() {
			walk(child)
		}
	}
	walk(newRoot(&cli.App{}))
}

func TestACommandThatIgnoresItsDryRunCannotWrite(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	for _, dryRun := range []bool{true, false} {
		a := &cli.App{}
		cmd := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
		a.AddFlags(cmd.Flags())
		cmd.Flags().Bool("dry-run", dryRun, "")
		cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
			_, err := c.Credit(ctx, "alice", 1)
			return err
		})
		cmd.SetArgs([]string{"--endpoints", s.endpoint})
		err := cmd.ExecuteContext(t.Context())
		a.Close()
		if stopped := err != nil && strings.Contains(err.Error(), "--dry-run"); stopped != dryRun || (len(f.sent) == 0) != dryRun {
			t.Errorf("with --dry-run=%t it sent %v: %v", dryRun, f.sent, err)
		}
	}
}
