package main

import (
	"testing"

	"github.com/ballastdb/ballast/internal/testing/manual"
)

func TestReferenceOfCommands(t *testing.T) {
	root := newRoot(stdio{}, runCommand(stdio{}, nil))
	manual.Check(t, "reference/commands.md", "ballastd", manual.Commands(root.Commands()))
}
