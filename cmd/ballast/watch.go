package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// watchFlags are the flags of `ballast watch`.
type watchFlags struct {
	after    string
	ledger   string
	accounts []string
	kinds    []string
	codes    []string
	// names has the names that codes may use.
	names     client.Codes
	limit     int
	toNewest  bool
	positions bool
	heartbeat time.Duration
	// interrupted is why no entries arrive at present; nil if they do.
	interrupted error
	// since is the log index that a member must have applied before its newest entry counts for
	// --to-newest.
	since uint64
}

func newWatchCommand(a *cli.App) *cobra.Command {
	var flags watchFlags
	cmd := &cobra.Command{
		Use:   "watch",
		Short: "Follow changes as they happen",
		Long: "Print every entry as it takes effect, once and in order, until you interrupt it. If a member fails, it continues " +
			"with another one. With -o json, every line is an object.",
		Example: "  ballast watch --account alice\n  ballast watch --after 0 --to-newest -o json > all.ndjson\n  ballast watch --kind " +
			"low_balance",
		Args: cli.Args(),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, _ []string) error { return runWatch(ctx, a, c, &flags) })
	cmd.PreRunE = func(*cobra.Command, []string) error { return cli.CheckListed(cmd.Flags(), "code", flags.codes) }
	f := cmd.Flags()
	f.Var(cli.NotEmpty(&flags.after), "after",
		"start after this `position`: a sequence number (0: the first entry), or what --positions prints")
	f.Var(cli.NotEmpty(&flags.ledger), "ledger", "only entries of this `ledger`")
	f.StringArrayVar(&flags.accounts, "account", nil, "only entries of this `account`; can be repeated")
	f.StringArrayVar(&flags.kinds, "kind", nil, "only this `kind`, such as transfer, hold_expired or low_balance; can be repeated")
	f.StringSliceVar(&flags.codes, "code", nil, "only entries with this `code`, a number or its name; can be repeated")
	f.IntVar(&flags.limit, "limit", 0, "stop after this many entries; 0: never")
	f.BoolVar(&flags.toNewest, "to-newest", false, "stop after everything that was acknowledged before it started")
	f.BoolVar(&flags.positions, "positions", false, "also print positions")
	durationflag.Var(f, &flags.heartbeat, "heartbeat", 5*time.Second, "how long a member may be silent, 100ms to 1m")
	return cmd
}

// options converts the flags to options of the client.
func (f *watchFlags) options(a *cli.App) ([]client.WatchOption, error) {
	options := []client.WatchOption{
		client.WithHeartbeat(f.beat()),
		client.OnInterruption(func(err error) {
			if f.interrupted == nil {
				a.Note("interrupted, trying to continue: %s", cli.InWords(err))
			}
			f.interrupted = err
		}),
	}
	switch position, err := parsePosition(f.after); {
	case err != nil:
		return nil, err
	case f.after == "":
		options = append(options, client.FromNow())
	default:
		options = append(options, client.From(position))
	}
	if f.limit < 0 {
		return nil, cli.Usagef("--limit %d: it must be 0 (no limit) or more", f.limit)
	}
	kinds, err := cli.ParseKinds(f.kinds)
	if err != nil {
		return nil, err
	}
	filter := &ballastv1.WatchFilter{Ledger: f.ledger, Accounts: f.accounts, Kinds: kinds}
	for _, text := range f.codes {
		code, err := f.names.Number(text)
		if err != nil {
			return nil, cli.Usagef("--code %s: %s", text, codeProblem(err))
		}
		filter.Codes = append(filter.Codes, code)
	}
	if f.ledger != "" || len(f.accounts)+len(f.kinds)+len(f.codes) > 0 {
		options = append(options, client.WithFilter(filter))
	}
	return options, nil
}

// beat returns the time between heartbeats. It is shorter if the command waits for the newest
// entry, because a member that is slightly behind reports with a heartbeat that it has caught up.
func (f *watchFlags) beat() time.Duration {
	if f.toNewest {
		return min(f.heartbeat, cli.EndingHeartbeat)
	}
	return f.heartbeat
}

// parsePosition parses SEQUENCE or SEQUENCE:LINK.
func parsePosition(text string) (p client.Position, err error) {
	sequence, link, linked := strings.Cut(text, ":")
	if text == "" {
		return p, nil
	}
	if p.Sequence, err = strconv.ParseUint(sequence, 10, 64); err == nil && linked {
		p.Link, err = strconv.ParseUint(link, 16, 64)
	}
	if err != nil {
		return p, cli.Usagef("--after %q: expected a sequence number, or a position that --positions printed", text)
	}
	return p, nil
}

func formatPosition(p client.Position) string { return fmt.Sprintf("%d:%016x", p.Sequence, p.Link) }

// runWatch runs the command. It usually ends when the user interrupts it.
func runWatch(ctx context.Context, a *cli.App, c *client.Client, flags *watchFlags) error {
	if a.Format == render.CSV {
		return cli.Usagef("-o csv: watch cannot print CSV. Leave out -o for text, or use -o json")
	}
	if err := flags.readNames(ctx, c); err != nil {
		return err
	}
	options, err := flags.options(a)
	if err != nil {
		return err
	}
	noteUnknown(ctx, a, c, flags)
	if flags.toNewest {
		if flags.since, err = a.AppliedNow(ctx, c); err != nil {
			return err
		}
	}
	// If nothing arrives at first, the addresses are wrong or the cluster is down, so the command
	// gives up. Later, it waits for the cluster.
	begun, giveUp := context.WithCancel(ctx)
	defer giveUp()
	timer := time.AfterFunc(a.Timeout, giveUp)
	defer timer.Stop()
	told, target, aimed := 0, uint64(0), false
	for part, err := range c.Watch(begun, options...) {
		switch {
		case ctx.Err() != nil:
			return nil
		case begun.Err() != nil && flags.interrupted != nil:
			return flags.interrupted
		case begun.Err() != nil:
			return cli.CodeError{Code: cli.ExitUnavailable, Err: fmt.Errorf("no member answered within %s", a.Timeout)}
		case err != nil:
			return sayOldest(err)
		}
		timer.Stop()
		if !aimed && part.GetIndex() >= flags.since {
			target, aimed = part.GetNewestSequence(), true
		}
		flags.interrupted = nil
		if told, err = printPart(a, part, flags, told); err != nil {
			return err
		}
		atLimit := told == flags.limit && told > 0
		atNewest := flags.toNewest && aimed && part.GetSequence() >= target
		if atLimit || atNewest {
			return nil
		}
	}
	return nil
}

// noteUnknown names the accounts and the ledger that do not exist, because they are probably
// mistyped. No entries arrive for them until they exist. Any member may say that an account exists,
// but only a majority can say that it does not.
func noteUnknown(ctx context.Context, a *cli.App, c *client.Client, flags *watchFlags) {
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	for _, id := range flags.accounts {
		_, err := c.Account(ctx, id, client.Stale())
		if errors.Is(err, client.ErrUnknownAccount) {
			_, err = c.Account(ctx, id)
		}
		if errors.Is(err, client.ErrUnknownAccount) {
			a.Note("there is no account %q yet", id)
		}
	}
	if flags.ledger == "" {
		return
	}
	for _, options := range [][]client.ReadOption{{client.Stale()}, nil} {
		if _, err := c.Ledger(ctx, flags.ledger, options...); !errors.Is(err, client.ErrUnknownLedger) {
			return
		}
	}
	a.Note("there is no ledger %q yet", flags.ledger)
}

// printPart writes the entries of a part, up to the number that --limit still allows.
func printPart(a *cli.App, part *ballastv1.WatchResponse, flags *watchFlags, told int) (int, error) {
	for _, e := range part.GetEntries() {
		if err := printEntry(a, e); err != nil {
			return told, err
		}
		if told++; told == flags.limit {
			return told, nil
		}
	}
	if !flags.positions {
		return told, nil
	}
	return told, printPosition(a, part)
}

// printEntry writes an entry's line.
func printEntry(a *cli.App, e *ballastv1.Entry) error {
	if a.Format == render.JSON {
		return printLine(a, viewFeed(e))
	}
	at := inSeconds(e.GetLogTime())
	if a.Wide {
		at = timetext.FormatFixed(e.GetLogTime())
	}
	_, err := fmt.Fprintf(a.Out, "%s  #%d %s\n", at, e.GetSequence(), cli.Inert(activity.Plain.Sentence(e)))
	return err
}

// positionView is a position in JSON.
type positionView struct {
	// Position is the value for --after.
	Position string `json:"position"`
	Sequence uint64 `json:"sequence"`
	// Newest is the newest entry of the member at log index Index.
	Newest  uint64 `json:"newest_sequence"`
	Index   uint64 `json:"index"`
	LogTime string `json:"log_time"`
}

func printPosition(a *cli.App, part *ballastv1.WatchResponse) error {
	position := formatPosition(client.PositionOf(part))
	if a.Format == render.JSON {
		return printLine(a, &positionView{
			position, part.GetSequence(), part.GetNewestSequence(), part.GetIndex(), timetext.FormatFixed(part.GetLogTime()),
		})
	}
	_, err := fmt.Fprintf(a.Out, "%s position %s, the newest entry is %d at log index %d\n",
		timetext.FormatFixed(part.GetLogTime()), position, part.GetNewestSequence(), part.GetIndex())
	return err
}

// printLine writes a value as one line of JSON.
func printLine(a *cli.App, value any) error {
	encoder := json.NewEncoder(a.Out)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(value)
}
