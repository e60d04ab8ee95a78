package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/restoreenv"
	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/node"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/views/activity"
)

// defaultHoldGrace leaves time to finish the restore, and for callers to send their captures again.
const defaultHoldGrace = 24 * time.Hour

// mountTable lists the volumes that a reboot mounts.
const mountTable = "/etc/fstab"

// restoreFlags are the flags of ballastd restore.
type restoreFlags struct {
	file, dir, cluster, name, logStore, memberAddress string
	holdGrace                                         time.Duration
	keepTokens                                        bool
	archive                                           archiveFlags
}

func restoreCommand(io stdio) *cobra.Command {
	var f restoreFlags
	cmd := &cobra.Command{
		Use:   "restore SOURCE [--config FILE] [--until TIME]",
		Short: "Start a cluster from an archive or a backup",
		Long: "Create the first member of a cluster from an archive (a folder or s3://...) or\n" +
			"a backup (a file; - is standard input). It has the same balances, entries and\n" +
			"operation ids, and is checked first. Then start it: it leads at once, and the\n" +
			"others join with empty data directories. With the old cluster id, certificates\n" +
			"stay valid, and all old members must have stopped.",
		Example: "  ballastd restore s3://backups/bank --config /etc/ballast/ballastd.toml\n" +
			"  ballastd restore /mnt/archive --config FILE --until '2026-01-31 14:04:59'\n" +
			"  ballastd restore bank.backup --data-dir old --cluster-id $(uuidgen) --name old",
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return f.restore(cmd, io, args[0]) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.file, "config", "", "configuration file (TOML) of the member")
	flags.StringVar(&f.dir, "data-dir", "", "the directory to create")
	flags.StringVar(&f.logStore, "log-store", "", "kind of its raft log, boltdb or wal (default: as configured)")
	flags.StringVar(&f.memberAddress, "member-address", "", "host:port at which other members reach it (default: as configured)")
	flags.StringVar(&f.cluster, "cluster-id", "", "UUID of the cluster (default: as configured, or in the certificate)")
	flags.StringVar(&f.name, "name", "", "the member's name (default: as configured, or in the certificate)")
	durationflag.Var(flags, &f.holdGrace, "hold-grace", defaultHoldGrace,
		"how long open holds last at least, from now; 0: no longer than before")
	flags.BoolVar(&f.keepTokens, "keep-tokens", false, "with the old cluster id: leave tokens on, also any that were revoked later")
	f.archive.register(flags)
	return cmd
}

func (f *restoreFlags) restore(cmd *cobra.Command, io stdio, source string) error {
	ctx, fromArchive := cmd.Context(), isArchive(source)
	if !fromArchive && slices.ContainsFunc(archiveOnly, cmd.Flags().Changed) {
		return fmt.Errorf("the flags --%s need an archive, but %s is neither a folder nor s3://BUCKET/PREFIX",
			strings.Join(archiveOnly, ", --"), source)
	}
	until, err := f.archive.until(cmd.Flags())
	if err != nil {
		return err
	}
	loaded, options, err := f.options(io)
	if err != nil {
		return err
	}
	if err := datadir.CheckMountTable(mountTable, options.Dir); err != nil {
		return failed(err)
	}
	var restored *offline.Restored
	if fromArchive {
		var catalog *archive.Catalog
		wanted := choice{cluster: options.ClusterID, until: until, restores: true}
		if catalog, err = f.archive.open(ctx, io, source, wanted); err != nil {
			return failed(err)
		}
		options.Progress = sayProgress(io, "")
		if restored, err = offline.RestoreArchive(ctx, catalog, until, options); err == nil {
			sayDamage(io, catalog) // the restore found a way around it
		}
	} else {
		err = readBackup(io, source, func(from *os.File, progress func(uint64)) (err error) {
			options.Progress = progress
			restored, err = offline.RestoreBackup(ctx, from, options)
			return err
		})
	}
	if err != nil {
		return failed(startedWith(loaded, err))
	}
	from := activity.ShellWord(source)
	if source == "-" {
		from = "- --yes < BACKUP_FILE"
	}
	for _, file := range f.archive.identities {
		from += " --identity " + activity.ShellWord(file)
	}
	next := nextSteps{source: from}
	if words, forPlan := io.lookupEnv(restoreenv.Source); forPlan {
		next = nextSteps{source: words, forPlan: true}
	}
	_, err = fmt.Fprint(io.out, restoredText(restored, options, until, next))
	return failed(err)
}

func isArchive(source string) bool {
	info, err := os.Stat(source)
	return strings.Contains(source, "://") || err == nil && info.IsDir()
}

// options reads the configuration and decides who the new member is.
func (f *restoreFlags) options(io stdio) (*config.Loaded, offline.RestoreOptions, error) {
	o := offline.RestoreOptions{
		Name: f.name, HoldGrace: f.holdGrace, KeepTokens: f.keepTokens,
		Logger: hclog.New(&hclog.LoggerOptions{Name: "ballastd", Level: hclog.Warn, Output: io.err}),
	}
	if f.holdGrace < 0 || int64(f.holdGrace) > limits.MaxHoldTimeout {
		return nil, o, fmt.Errorf("--hold-grace: expected 0 to %s", quantity.Duration(time.Duration(limits.MaxHoldTimeout)))
	}
	var err error
	if o.ClusterID, err = uuid.Parse(f.cluster); f.cluster != "" && (err != nil || o.ClusterID == uuid.Nil()) {
		return nil, o, fmt.Errorf("--cluster-id: expected a UUID that is not zero (uuidgen makes one), found %q", f.cluster)
	}
	flags := map[string]string{"data_dir": f.dir, "log_store": f.logStore, "member_address": f.memberAddress}
	maps.DeleteFunc(flags, func(_, value string) bool { return value == "" })
	loaded, err := config.Load(config.Input{File: f.file, Flags: flags, LookupEnv: io.lookupEnv})
	if err != nil {
		return nil, o, err
	}
	o.Dir, o.MemberAddress, o.LogKind, o.HasPeers = loaded.DataDir, loaded.MemberAddress, loaded.LogStore, len(loaded.Peers) > 0
	// With a new cluster id and without peers, the certificates may be installed later.
	member := node.Options{Config: loaded.Config, Logger: o.Logger}
	var noCertificate error
	member.TLS, noCertificate = node.OpenTLS(loaded.Config)
	configured := member.ConfiguredMember()
	o.ClusterID, o.Name = cmp.Or(o.ClusterID, configured.ClusterID), cmp.Or(o.Name, configured.Name)
	o.Stopped = func(ctx context.Context, self datadir.Identity, old []roster.Member) ([]string, error) {
		if noCertificate != nil {
			return nil, noCertificate
		}
		return member.CheckStopped(ctx, self, old)
	}
	if o.ClusterID == uuid.Nil() || o.Name == "" {
		return nil, o, cmp.Or(noCertificate, errors.New("give --cluster-id and --name, or a --config that names the member's certificate"))
	}
	if err := datadir.CheckName(o.Name); err != nil {
		return nil, o, fmt.Errorf("--name: %w", err)
	}
	return loaded, o, nil
}

// nextSteps has the parts of the command that follows a restore.
type nextSteps struct {
	// source has the words that name the archive, the backup or the plan.
	source string
	// forPlan means that ballast cluster restore starts the member, and knows the workers.
	forPlan bool
}

// restoredText says what was restored, and what needs attention.
func restoredText(r *offline.Restored, o offline.RestoreOptions, until archive.Until, next nextSteps) string {
	var b strings.Builder
	say := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	id, cluster := r.Identity, "the new cluster"
	if r.KeepsName {
		cluster = "cluster"
	}
	say("restored %s: member %s of %s %s, incarnation %s, reached at %s; index %d, digest %s, %s, %s",
		o.Dir, id.Name, cluster, id.ClusterID, id.Incarnation, o.MemberAddress, r.Point.Index, r.Point.Digest,
		render.Count(r.Accounts, "account", "accounts"), render.Count(r.Entries, "entry", "entries"))
	say("It ends with entry %d, at %s.", r.Point.Journal.Sequence, timetext.Format(r.Point.LogTime))
	if r.Stopped != "" {
		say("warning: %s", r.Stopped)
	} else if r.Point.Journal.Sequence < until.Sequence {
		say("Entry %d was written in one step with a later one, so the restore stops before that step.", until.Sequence)
	}
	if r.KeepsName {
		say("Certificates stay valid.")
	}
	if id.RecoveryEpoch > 0 {
		say("The recovery epoch is %d: members without the key peers need it when you run %s.",
			id.RecoveryEpoch, runas.Member("ballastd init"))
	}
	for _, who := range r.Silent {
		say("warning: the old member %s does not answer. If it still has its data, make sure that it never starts again.", who)
	}
	if r.Extended > 0 {
		say("%s will last until %s: send captures and voids again before then.",
			render.Count(r.Extended, "open hold", "open holds"), r.HoldsUntil.Format(time.RFC3339))
	}
	if len(r.Expiring) > 0 {
		say("warning: these holds expire when the member starts. Enter their captures as debits:")
	}
	for _, h := range r.Expiring {
		say("  hold %q of %s on account %q", h.ID, amount.Format(h.Remaining, uint32(h.Scale)), h.Account)
	}
	if r.TokensOff > 0 {
		say("%s off, because one may have been revoked since.", render.Count(r.TokensOff, "token is", "tokens are"))
	}
	if r.ClusterVersion < feature.OldestServed {
		say("warning: %s. The command below asks for the raise, which cannot be undone: read docs/runbooks/version-not-served.md.",
			feature.NotServed(r.ClusterVersion))
	}
	if !next.forPlan {
		say("Start this member.")
	}
	say("Later entries are dropped, including freezes and paid top-ups, so top-ups and events wait.")
	if r.MayBeCopy {
		say("This cluster may be a copy. A split or a staging copy follows its own steps, which end with: " +
			"ballast token confirm --allow-workers")
		say("Only if this cluster replaces the old one, finish the restore before callers use it:")
	} else {
		say("Finish the restore before callers use the cluster:")
	}
	if until == (archive.Until{}) {
		say("  ballast cluster finish-restore %s", next.source)
	} else { // an earlier moment is chosen to drop a mistake
		say("  ballast cluster finish-restore %s --leave-out MISTAKE", next.source)
		say("MISTAKE selects the entries that must not come back, such as 'id=job-*'.")
	}
	say("If you have old members' data directories, name them too, because they may be newer.")
	if !next.forPlan {
		say("Add --processor and --secret-file with the URL and the secret that your top-up workers use, " +
			"and --postgres with your sink's database.")
	}
	if r.ExpirySuspended {
		say("journal_retention_time is suspended: old entries stay until you allow workers, or set the retention again.")
	}
	return b.String()
}
