package main

import (
	"errors"
	"fmt"
	"maps"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/offline"
)

func initCommand(io stdio) *cobra.Command {
	var file, dir, cluster, name, logStore string
	var epoch uint64
	cmd := &cobra.Command{
		Use:   "init [--config FILE] [--data-dir D] [--log-store K] --cluster-id UUID --name NAME [--recovery-epoch N]",
		Short: "Create the data directory of a new member",
		Long: "Create the data directory of a new member, where --data-dir or the\n" +
			"configuration says. Make the cluster's UUID once, with uuidgen, and give it to\n" +
			"every member. Nothing is overwritten.",
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if id, err := uuid.Parse(cluster); cluster != "" && (err != nil || id == uuid.Nil()) {
				return fmt.Errorf("--cluster-id: expected a UUID that is not zero (uuidgen makes one), found %q", cluster)
			}
			if err := datadir.CheckName(name); name != "" && err != nil {
				return fmt.Errorf("--name: %w", err)
			}
			flags := map[string]string{"data_dir": dir, "log_store": logStore, "cluster_id": cluster, "name": name}
			maps.DeleteFunc(flags, func(_, value string) bool { return value == "" })
			loaded, err := config.Load(config.Input{File: file, Flags: flags, LookupEnv: io.lookupEnv})
			if err != nil {
				return err
			}
			if loaded.ClusterID == uuid.Nil() || loaded.Name == "" {
				return errors.New("give --cluster-id and --name, or set cluster_id and name in the configuration file or the environment")
			}
			dir := loaded.DataDir
			logger := hclog.New(&hclog.LoggerOptions{Name: "ballastd", Level: hclog.Warn, Output: io.err})
			member := offline.NewMember{ClusterID: loaded.ClusterID, Name: loaded.Name, Epoch: epoch}
			identity, err := offline.Init(dir, member, loaded.LogStore, logger)
			if err != nil {
				return failed(startedWith(loaded, err))
			}
			_, err = fmt.Fprintf(io.out, "initialised %s: member %s of cluster %s, incarnation %s\n",
				dir, identity.Name, identity.ClusterID, identity.Incarnation)
			return failed(err)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "configuration file (TOML), which names the data directory")
	cmd.Flags().StringVar(&dir, "data-dir", "", "the directory to create")
	cmd.Flags().StringVar(&logStore, "log-store", "", "kind of its raft log, boltdb or wal (default: as configured)")
	cmd.Flags().StringVar(&cluster, "cluster-id", "", "UUID of the cluster, the same for all members (default: as configured)")
	cmd.Flags().StringVar(&name, "name", "", "the member's name, unique in the cluster (default: as configured)")
	cmd.Flags().Uint64Var(&epoch, "recovery-epoch", 0, "if the cluster was ever recovered: the number that ballastd recover printed")
	return cmd
}
