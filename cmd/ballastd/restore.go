package main

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/internal/config"
	"github.com/ballastdb/ballast/internal/datadir"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/server/offline"
)

func restoreCommand(io stdio) *cobra.Command {
	var file, dir, cluster, name, logStore, memberAddress string
	cmd := &cobra.Command{
		Use:   "restore FILE [--config FILE] [--data-dir D] [--log-store K] [--member-address A] --cluster-id UUID --name NAME",
		Short: "Start a new cluster from a backup",
		Long: "Create the first member of a new cluster from a backup; - is standard input.\n" +
			"It has the same balances, entries and operation ids. Give the cluster a new\n" +
			"UUID. The backup is checked first. Then start this member: it leads at once,\n" +
			"and you add others with empty data directories.",
		Example: "  ballastd restore bank.backup --config /etc/ballast/ballastd.toml \\\n" +
			"    --cluster-id $(uuidgen) --name node-1",
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			id, err := uuid.Parse(cluster)
			if err != nil || id == uuid.Nil {
				return fmt.Errorf("--cluster-id: expected a new UUID that is not zero, such as uuidgen makes, found %q", cluster)
			}
			if err := datadir.CheckName(name); err != nil {
				return fmt.Errorf("--name: %w", err)
			}
			flags := map[string]string{}
			for key, value := range map[string]string{"data_dir": dir, "log_store": logStore, "member_address": memberAddress} {
				if value != "" {
					flags[key] = value
				}
			}
			loaded, err := config.Load(config.Input{File: file, Flags: flags, LookupEnv: io.lookupEnv})
			if err != nil {
				return err
			}
			return failed(readBackup(io, args[0], func(from *os.File, progress func(uint64)) error {
				summary, identity, err := offline.Restore(from, offline.RestoreOptions{
					Dir: loaded.DataDir, ClusterID: id, Name: name, MemberAddress: loaded.MemberAddress, LogKind: loaded.LogStore,
					Logger:   hclog.New(&hclog.LoggerOptions{Name: "ballastd", Level: hclog.Warn, Output: io.err}),
					Progress: progress,
				})
				if err != nil {
					return startedWith(loaded, err)
				}
				_, err = fmt.Fprintf(io.out, "restored %s: member %s of the new cluster %s, incarnation %s, reached at %s; index %d, digest %s, %s, %s\n",
					loaded.DataDir, identity.Name, identity.ClusterID, identity.Incarnation, loaded.MemberAddress, summary.Index, summary.Digest,
					render.Count(summary.Accounts, "account", "accounts"), render.Count(summary.Entries, "entry", "entries"))
				return err
			}))
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "configuration file (TOML), which names the data directory and the member address")
	cmd.Flags().StringVar(&dir, "data-dir", "", "the directory to create")
	cmd.Flags().StringVar(&logStore, "log-store", "", "kind of its raft log, boltdb or wal (default: as configured)")
	cmd.Flags().StringVar(&memberAddress, "member-address", "", "host:port at which other members reach it (default: as configured)")
	cmd.Flags().StringVar(&cluster, "cluster-id", "", "UUID of the new cluster")
	cmd.Flags().StringVar(&name, "name", "", "the member's name, unique in the cluster")
	for _, flag := range []string{"cluster-id", "name"} {
		if err := cmd.MarkFlagRequired(flag); err != nil {
			panic(err) // fails only if the flag is not declared above
		}
	}
	return cmd
}

// backupCommand returns the command "backup", whose subcommands need no cluster.
func backupCommand(io stdio) *cobra.Command {
	cmd := &cobra.Command{Use: "backup", Short: "Check a backup"}
	var output string
	verify := &cobra.Command{
		Use: "verify FILE", Short: "Check a backup", Args: cobra.ExactArgs(1),
		Long:    "Read a whole backup and check it: every checksum, the journal, and that the\nbooks add up. - is standard input. It needs as much memory as a member.",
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
	size := "what is there"
	if info, err := from.Stat(); err == nil && info.Mode().IsRegular() {
		size = render.Bytes(uint64(info.Size()))
	}
	said := time.Now()
	return read(from, func(n uint64) {
		if time.Since(said) > sayBackup {
			said = time.Now()
			fmt.Fprintf(io.err, "read %s of %s\n", render.Bytes(n), size)
		}
	})
}
