package main

import (
	"errors"
	"fmt"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/node"
	"github.com/ballastdb/ballast/server/offline"
)

func recoverCommand(io stdio) *cobra.Command {
	var compare []string
	var phrase, target string
	cmd := &cobra.Command{
		Use:   "recover [--config FILE] [--archive TARGET] [--compare DIR]... [--phrase P]",
		Short: "Say what to do if the majority is lost, and do it",
		Long: "Look at this member's data, at the members that answer and at the archive. Say\n" +
			"which is newest, what each choice loses, and the next command. Without --phrase\n" +
			"it changes nothing. This member may be running. Give the disks of stopped\n" +
			"members with --compare. See docs/runbooks/quorum-lost.md.",
		Args: cobra.NoArgs,
	}
	load := configFlags(cmd, io)
	cmd.Flags().StringVar(&target, "archive", "", "the archive's `target`, a folder or s3://... (default: $"+config.ArchiveVariable+")")
	cmd.Flags().StringArrayVar(&compare, "compare", nil, "data `directory` of another stopped member; can be repeated")
	cmd.Flags().StringVar(&phrase, "phrase", "", "the phrase that the command asks for")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		loaded, err := load()
		if err != nil {
			return err
		}
		certificates, err := node.OpenTLS(loaded.Config)
		if err != nil {
			return err
		}
		logger := hclog.New(&hclog.LoggerOptions{Name: "ballastd", Level: hclog.Warn, Output: io.err})
		options := node.Options{Config: loaded.Config, TLS: certificates, Logger: logger}.RecoverOptions()
		options.Compare = compare
		if target == "" {
			target, _ = io.lookupEnv(config.ArchiveVariable)
		}
		if target != "" {
			if options.Archive, err = store.Open(target, io.lookupEnv); err != nil {
				return failed(fmt.Errorf("the archive: %w", err))
			}
		}
		plan, err := offline.PlanRecovery(cmd.Context(), options)
		if plan == nil {
			return failed(startedWith(loaded, err))
		}
		text := &recoveryText{Recovery: plan, commands: commandsFor(cmd, io), target: target, hasPeers: len(loaded.Peers) > 0}
		if err != nil || phrase == "" {
			_, unwritten := fmt.Fprint(io.out, text.statement(err))
			if err == nil {
				err = errors.New("nothing was changed: read the output above, then run the commands of your choice")
			}
			return failed(errors.Join(err, unwritten))
		}
		done, err := plan.Do(cmd.Context(), phrase)
		if errors.Is(err, offline.ErrPhrase) {
			return failed(fmt.Errorf("--phrase: expected %q, found %q; nothing was changed: run the command without --phrase first, "+
				"and read its output",
				plan.Phrase(plan.Steps[len(plan.Steps)-1]), phrase))
		}
		if err != nil {
			return failed(err)
		}
		_, err = fmt.Fprint(io.out, text.outcome(done))
		return failed(err)
	}
	return cmd
}
