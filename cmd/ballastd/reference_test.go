package main

import (
	"testing"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/internal/testing/manual"
)

func TestReferenceOfCommands(t *testing.T) {
	root := newRoot(stdio{}, runCommand(stdio{}, nil))
	table := manual.Commands(root.Commands(), func(cmd *cobra.Command) string { return cmd.Short })
	manual.Check(t, "reference/commands.md", "ballastd", table)
}
