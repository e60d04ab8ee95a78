package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/tools/bench/failover"
)

// sickLeaderCommand returns the command that measures how long a sick leader slows writes down.
func sickLeaderCommand(io stdio) *cobra.Command {
	var bench benchOptions
	o := failover.SickOptions{Tell: func(line string) { fmt.Fprintln(io.err, line) }}
	cmd := &cobra.Command{
		Use:   "sick-leader [FAULT...]",
		Short: "Measure how long a sick leader slows writes down, beside etcd",
		Long: "Gives a leader a fault that never ends, and measures the time until writes take their usual time again.\n" +
			"Start it with unshare -rn. It needs strace, nft, ip and ss.\n\nFaults: " + strings.Join(failover.Sicknesses(), ", "),
		ValidArgs: failover.Sicknesses(),
		Args:      cobra.OnlyValidArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, remove, err := benchDir(bench)
			if err != nil {
				return &failedError{err}
			}
			o.Faults = args
			if o.Dir, err = filepath.Abs(dir); err != nil {
				return &failedError{errors.Join(err, remove())}
			}
			rows, err := failover.RunSick(cmd.Context(), o)
			if err = errors.Join(err, failover.WriteTable(io.out, rows), remove()); err != nil {
				return &failedError{err}
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&bench.dir, "dir", "", "a `directory` on the disk to measure (default: a temporary one under the working directory)")
	f.BoolVar(&bench.keep, "keep", false, "leave the members' data and logs")
	f.StringVar(&o.Program, "ballastd", "", "`path` of another ballastd (default: that of the working tree)")
	f.StringVar(&o.Etcd, "etcd", "", "`path` of etcd (default: it is left out)")
	f.DurationVar(&o.Limit, "limit", 12*time.Second, "how long a cluster may take to recover")
	return cmd
}
