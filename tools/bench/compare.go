package main

import (
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/tools/bench/compare"
)

// compareCommand returns the command that compares Ballast with its baselines. This module does not
// contain the clients of peers: `make bench-peers` builds tools/bench/peers, which is the same
// command with them.
func compareCommand(io stdio) *cobra.Command {
	return compare.Front{Out: io.out, Err: io.err}.Command()
}
