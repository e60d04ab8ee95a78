package main

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/restoreenv"
	"github.com/ballastdb/ballast/server/offline"
)

// backupCommand returns the command "backup", whose subcommands need no cluster.
func backupCommand(io stdio) *cobra.Command {
	cmd := &cobra.Command{Use: "backup", Short: "Check a backup"}
	var output string
	verify := &cobra.Command{
		Use: "verify FILE", Short: "Check a backup", Args: cobra.ExactArgs(1),
		Long: "Read a whole backup and check it: every checksum, the journal, and that the\nbooks add up. - is standard input. " +
			"It needs as much memory as a member.",
		Example: "  ballastd backup verify bank.backup",
	}
	verify.RunE = func(_ *cobra.Command, args []string) error {
		format, err := render.ParseFormat(output)
		if err != nil {
			return err
		}
		return failed(readBackup(io, args[0], func(from *os.File, progress func(uint64)) error {
			s, err := offline.VerifyBackup(from, progress)
			if err != nil {
				return err
			}
			g := &render.Grid{Columns: []render.Column{
				{Name: "index", Right: true},
				{Name: "taken_at"},
				{Name: "cluster"},
				{Name: "member"},
				{Name: "ledgers", Right: true},
				{Name: "accounts", Right: true},
				{Name: "entries", Right: true},
				{Name: "bytes", Right: true, Show: render.BytesCell},
				{Name: "digest"},
			}}
			g.Add(fmt.Sprint(s.Index), s.TakenAt.Format(time.RFC3339), s.ClusterID, s.Member, fmt.Sprint(s.Ledgers), fmt.Sprint(s.Accounts),
				fmt.Sprint(s.Entries), fmt.Sprint(s.Bytes), s.Digest)
			view := struct {
				Sound    bool   `json:"sound"`
				About    any    `json:"about"`
				Bytes    uint64 `json:"bytes"`
				Ledgers  uint64 `json:"ledgers"`
				Accounts uint64 `json:"accounts"`
			}{true, s.About, s.Bytes, s.Ledgers, s.Accounts}
			if err := render.Write(io.out, format, g, view); err != nil || format != render.Table {
				return err
			}
			_, err = fmt.Fprintln(io.out, "sound: every checksum, the journal's chain, the digest, and the books of every ledger sum to zero")
			return err
		}))
	}
	verify.Flags().StringVarP(&output, "output", "o", "table", "output `format`: table, json or csv")
	cmd.AddCommand(verify)
	return cmd
}

// sayBackup is how often the progress of reading a backup is reported.
const sayBackup = 2 * time.Second

// readBackup opens a backup, or standard input for "-", and reports progress while it is read.
func readBackup(io stdio, path string, read func(from *os.File, progress func(uint64)) error) (err error) {
	from := os.Stdin
	if path != "-" {
		if from, err = os.Open(path); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, from.Close()) }()
	}
	total := ""
	if info, err := from.Stat(); err == nil && info.Mode().IsRegular() {
		total = " of " + render.Bytes(uint64(info.Size()))
	}
	return read(from, sayProgress(io, total))
}

// sayProgress returns a function that reports from time to time how much was read.
func sayProgress(io stdio, total string) func(read uint64) {
	said := time.Now()
	_, forPlan := io.lookupEnv(restoreenv.Source)
	return func(read uint64) {
		if time.Since(said) > sayBackup && !forPlan {
			said = time.Now()
			fmt.Fprintf(io.err, "read %s%s\n", render.Bytes(read), total)
		}
	}
}
