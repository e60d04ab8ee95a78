// Package archivecmd has the commands ballast archive and ballast backup.
package archivecmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/archiver"
)

const (
	archivePage = "docs/operating/archive.md"
	// shortestArchiveInterval protects the store and the member from a mistake in the unit.
	shortestArchiveInterval = 50 * time.Millisecond
)

// NewArchiveCommand returns "ballast archive" with its verbs.
func NewArchiveCommand(a *cli.App) *cobra.Command {
	return cli.Noun("archive", "Keep a continuous backup, for a restore to any second",
		newArchiveRunCommand(a), newArchiveListCommand(a), newArchiveVerifyCommand(a))
}

func newArchiveRunCommand(a *cli.App) *cobra.Command {
	var config archiver.Config
	var recipients, shareWith []string
	var status string
	var once, standby bool
	var keep time.Duration
	cmd := &cobra.Command{
		Use:   "run TARGET",
		Short: "Copy the cluster to a folder or to S3, continuously",
		Long: "Copy the cluster to TARGET until you stop it: a folder, or s3://BUCKET/PREFIX with the keys in the environment (" +
			archivePage + "). It reads from a follower, and waits if the store or the cluster is down. You can kill it at any moment.",
		Example: "  ballast archive run s3://backups/bank --keep 14d",
		Args:    cli.Args("TARGET"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) (err error) {
		if config.Interval < shortestArchiveInterval || config.BaseInterval <= 0 || keep < 0 {
			return cli.Usagef("--interval must be at least %v, --base-interval must be positive, and --keep must "+
				"not be negative", shortestArchiveInterval)
		}
		if err := cli.CheckMonths(cmd.Flags()); err != nil {
			return err
		}
		if cmd.Flags().Changed("keep") {
			config.Keep = &keep
		}
		if config.Keys, err = archive.EncryptTo(recipients); err != nil {
			return cli.Usagef("--encrypt-to: %v", err)
		}
		for _, name := range shareWith {
			history, ok := archive.ParseHistory(name)
			if !ok {
				return cli.Usagef("--share-with %q: expected the name of a history, as ballast archive list shows it", name)
			}
			config.ShareWith = append(config.ShareWith, history)
		}
		if config.Store, err = openArchiveWith(args[0], a.LookupEnv); err != nil {
			return err
		}
		config.Client, config.Logger = c, hclog.New(&hclog.LoggerOptions{Name: "archive", Output: a.Err})
		copier := archiver.New(config)
		a.WarnIgnored(once, "with --once", "standby")
		run := copier.Once
		if !once {
			worker := copier.Worker(args[0], standby)
			worker.Certificate = a.Cert
			run = func(ctx context.Context) error { return workers.Run(ctx, c, worker) }
		}
		return runArchiver(ctx, a, copier, status, run)
	})
	flags := cmd.Flags()
	durationflag.Var(flags, &keep, "keep", 0, "how far back moments stay restorable; 0: for ever (default: as last given)")
	cli.MarkLong(flags, "keep")
	flags.StringSliceVar(&recipients, "encrypt-to", nil, "encrypt for this age public `key`; can be repeated")
	flags.StringVar(&status, "status-address", "", "answer /status and /metrics at this `host:port`")
	flags.BoolVar(&standby, "standby", false, "wait while another archiver copies to TARGET")
	flags.BoolVar(&once, "once", false, "stop when the archive is up to date")
	durationflag.Var(flags, &config.Interval, "interval", archiver.DefaultInterval, "time between two uploads of the log")
	durationflag.Var(flags, &config.BaseInterval, "base-interval", archiver.DefaultBaseInterval, "least time between two bases")
	flags.StringSliceVar(&shareWith, "share-with", nil, "`history` of an earlier cluster that is in TARGET on purpose")
	flags.BoolVar(&config.ContinueOnly, "continue-only", false, "wait while TARGET has only other clusters")
	cli.MarkRare(flags, archivePage, "interval", "base-interval", "share-with", "continue-only")
	return cmd
}

func openArchive(target string) (store.Store, error) { return openArchiveWith(target, os.LookupEnv) }

func openArchiveWith(target string, lookupEnv func(string) (string, bool)) (store.Store, error) {
	s, err := store.Open(target, lookupEnv)
	if err != nil {
		return nil, cli.Usagef("%v", err)
	}
	return s, nil
}

func runArchiver(ctx context.Context, a *cli.App, copier *archiver.Archiver, statusAddress string, run func(context.Context) error) error {
	stop, err := cli.ServeStatus(statusAddress, copier.Handler())
	if err != nil {
		return err
	}
	defer stop()
	if err := run(ctx); err != nil {
		return cli.CodeError{Code: cli.ExitFailed, Err: err}
	}
	status := copier.Status()
	if status.Standby && status.Complete.IsZero() {
		return nil
	}
	a.Note("uploaded %s; the archive has everything up to entry %d", render.Bytes(status.UploadedBytes), status.Sequence)
	return nil
}

// windowView is a span of moments that can be restored, in JSON.
type windowView struct {
	History      string `json:"history"`
	From         string `json:"from"`
	To           string `json:"to"`
	FromSequence uint64 `json:"from_sequence"`
	ToSequence   uint64 `json:"to_sequence"`
}

func newArchiveListCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list TARGET",
		Short: "Show which moments can be restored",
		Long: "Show which moments can be restored: one row for each span without a gap. A cluster begins another history when it is " +
			"restored or recovered. It needs no cluster and no secret key. It notices missing objects; verify also notices damaged ones.",
		Example: "  ballast archive list s3://backups/bank",
		Args:    cli.Args("TARGET"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := openArchiveWith(args[0], a.LookupEnv)
		if err != nil {
			return err
		}
		windows, notes, err := listArchive(cmd.Context(), s)
		if err != nil {
			return cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
		g := &render.Grid{Columns: []render.Column{
			{Name: "from"}, {Name: "to"}, {Name: "from_sequence", Right: true, Drop: 1}, {Name: "to_sequence", Right: true}, {Name: "history"},
		}}
		for _, w := range windows {
			g.Add(w.From, w.To, fmt.Sprint(w.FromSequence), fmt.Sprint(w.ToSequence), w.History)
		}
		if err := a.Write(g, windows); err != nil {
			return err
		}
		for _, note := range notes {
			a.Note("%s", note)
		}
		return nil
	}
	return cmd
}

// listArchive returns the windows of all histories, and what else there is to say about them.
func listArchive(ctx context.Context, s store.Store) (views []windowView, notes []string, err error) {
	histories, err := archive.Histories(ctx, s)
	if err == nil && len(histories) == 0 {
		err = archive.ErrEmpty
	}
	if err != nil {
		return nil, nil, err
	}
	views = []windowView{}
	for _, history := range histories {
		catalog, err := (&archive.Archive{Store: s, History: history}).Catalog(ctx)
		if err != nil {
			return nil, nil, err
		}
		windows, err := catalog.Windows(ctx)
		if err != nil {
			return nil, nil, err
		}
		for _, w := range windows {
			views = append(views, windowView{history.String(), w.From.Timestamp(), w.To.Timestamp(), w.From.Sequence, w.To.Sequence})
		}
		settings, err := catalog.Settings(ctx)
		if err != nil {
			return nil, nil, err
		}
		notes = append(notes, historyNotes(catalog, windows, settings)...)
	}
	return views, notes, nil
}

func historyNotes(catalog *archive.Catalog, windows []archive.Window, settings archive.Settings) []string {
	trial := "never verified"
	if n := len(catalog.Trials); n > 0 {
		trial = "verified at " + timetext.Words(catalog.Trials[n-1].UnixNano())
	}
	notes := []string{fmt.Sprintf("History %s: %s, %s.", catalog.History, render.Bytes(catalog.Bytes), trial)}
	if keep := settings.Keep; keep != nil && *keep > 0 {
		notes = append(notes, fmt.Sprintf("It keeps %s.", quantity.Duration(*keep)))
	} else {
		notes = append(notes, "It keeps everything.")
	}
	if len(settings.Recipients) > 0 {
		notes = append(notes, fmt.Sprintf("It is encrypted for %s.", strings.Join(settings.Recipients, ", ")))
	}
	if n := len(catalog.Cold); n > 0 {
		notes = append(notes, render.Count(n, "object is", "objects are")+" in a cold storage class: you may have to retrieve them "+
			"before a restore.")
	}
	reached := archive.Moment{}
	for i, w := range windows {
		if i > 0 {
			notes = append(notes, fmt.Sprintf("It has a gap between entries %d and %d.", reached.Sequence, w.From.Sequence))
		}
		reached = w.To
	}
	if newest := catalog.Newest(); newest.Index > reached.Index {
		notes = append(notes, fmt.Sprintf("It has a log up to %v that cannot be restored until the next base is complete.", newest))
	}
	for _, d := range catalog.Damage {
		if !errors.Is(d, store.ErrCold) {
			notes = append(notes, "Damaged: "+d.Error())
		}
	}
	return notes
}

func newArchiveVerifyCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify TARGET",
		Short: "Try a restore",
		Long: "Restore the newest moment in memory, and check its digest, its journal and its books. It needs no cluster, but as much " +
			"memory as a member. A good trial is recorded in the archive, from where metrics and the doctor show its age.",
		Example: "  ballast archive verify s3://backups/bank",
		Args:    cli.Args("TARGET"),
	}
	flags := cmd.Flags()
	var every time.Duration
	durationflag.Var(flags, &every, "every", 0, "keep running as a worker, and try this often")
	flags.Bool("all", false, "also read every object that older moments need")
	flags.StringArray("identity", nil, "`file` with age secret keys; can be repeated")
	flags.String("until", "", "try this `time` instead; without a zone it is UTC")
	flags.Uint64("until-sequence", 0, "try the entry with this `number` instead")
	flags.String("history", "", "`name` from ballast archive list (default: the history at that moment)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		forwarded := []string{"archive", "verify", args[0]}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			values := []string{f.Value.String()}
			if list, ok := f.Value.(pflag.SliceValue); ok {
				values = list.GetSlice()
			}
			for _, value := range values {
				if f.Changed && f.Name != "every" {
					forwarded = append(forwarded, "--"+f.Name+"="+value)
				}
			}
		})
		if cluster := certifiedCluster(a); cluster != uuid.Nil() {
			forwarded = append(forwarded, "--cluster-id="+cluster.String())
		}
		if !flags.Changed("every") {
			return a.RunDaemon(cmd.Context(), forwarded...)
		}
		if flags.Changed("until") || flags.Changed("until-sequence") {
			return cli.Usagef("--every always tests a restore of the archive's newest moment: leave out --until and --until-sequence")
		}
		return runTrials(cmd.Context(), a, args[0], every, forwarded)
	}
	return cmd
}

// certifiedCluster returns the cluster in the caller's certificate, or zero. A trial restore needs
// no certificate, so one that cannot be read is no error.
func certifiedCluster(a *cli.App) uuid.UUID {
	text, _ := pki.ReadFile(a.Cert)
	chain, err := pki.ParseCertificates(text)
	if err != nil {
		return uuid.Nil()
	}
	identity, _ := tlsauth.FromCertificate(chain[0])
	return identity.Cluster
}

// runTrials runs ballastd with the arguments verify at an interval, until ctx ends.
func runTrials(ctx context.Context, a *cli.App, target string, every time.Duration, verify []string) error {
	if every < time.Second {
		return cli.Usagef("--every %s: it must be at least 1s, such as 24h", every)
	}
	s, err := openArchiveWith(target, a.LookupEnv)
	if err != nil {
		return err
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	if a.IsSection() {
		verify = append(verify, "--give-way")
	}
	try := func(ctx context.Context) error { return a.RunDaemon(ctx, verify...) }
	logger := hclog.New(&hclog.LoggerOptions{Name: "verify", Output: a.Err})
	worker := archiver.TrialWorker(s, target, certifiedCluster(a), every, try, logger)
	worker.Certificate = a.Cert
	return workers.Run(ctx, c, worker)
}
