package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/testing/manual"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestReferenceOfCommands(t *testing.T) {
	root := newRoot(&cli.App{})
	addCompletion(root)
	var text strings.Builder
	for _, group := range root.Groups() {
		commands := slices.DeleteFunc(slices.Clone(root.Commands()), func(cmd *cobra.Command) bool { return cmd.GroupID != group.ID })
		table := manual.Commands(commands, func(cmd *cobra.Command) string { return cmd.Short })
		fmt.Fprintf(&text, "## %s\n\n%s\n", strings.TrimSuffix(group.Title, ":"), table)
	}
	manual.Check(t, "reference/commands.md", "ballast", text.String())
}

func TestReferenceOfSettings(t *testing.T) {
	settings := manual.Comments(t, "operator.proto", "message Settings")
	if len(settings) != new(ballastv1.Settings).ProtoReflect().Descriptor().Fields().Len() {
		t.Error("a setting lacks its comment in operator.proto")
	}
	var text strings.Builder
	for _, setting := range settings {
		fmt.Fprintf(&text, "## %s\n\n%s\n\n", manual.Code(setting.Name), manual.Markdown(setting.Comment))
	}
	manual.Check(t, "reference/settings.md", "settings", text.String())
}
