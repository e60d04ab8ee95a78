package main

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const labelsPage = "docs/concepts/labels.md"

var accountStatuses = map[string]ballastv1.AccountStatus{
	"frozen":  ballastv1.AccountStatus_ACCOUNT_STATUS_FROZEN,
	"in-debt": ballastv1.AccountStatus_ACCOUNT_STATUS_IN_DEBT,
	"closed":  ballastv1.AccountStatus_ACCOUNT_STATUS_CLOSED,
}

// selectionFlags select accounts for lists, exports, reports and ballast each.
type selectionFlags struct {
	labels                                               []string
	ledger, prefix, search, status, expiresBefore, below string
}

func (f *selectionFlags) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.labels, "label", nil, "only accounts with this label, as `KEY=VALUE`; can be repeated")
	flags.Var(cli.NotEmpty(&f.ledger), "ledger", "only accounts of this `ledger`")
	flags.Var(cli.NotEmpty(&f.prefix), "prefix", "only accounts whose id begins with this `text`")
	flags.Var(once{cli.NotEmpty(&f.search)}, "search", "only accounts with this `text` in a label's value")
	flags.Var(once{cli.NotEmpty(&f.status)}, "status", "only accounts with this `status`: frozen, in-debt or closed")
	flags.Var(once{cli.NotEmpty(&f.expiresBefore)}, "expires-before",
		"only accounts with credit that expires before this `time`, or within 7d")
	flags.Var(cli.NotEmpty(&f.below), "below", "only customers with less than this `amount` available")
	statuses := cobra.FixedCompletions(slices.Sorted(maps.Keys(accountStatuses)), cobra.ShellCompDirectiveNoFileComp)
	_ = cmd.RegisterFlagCompletionFunc("status", statuses) // the flag exists, and has no completion yet
}

// once is a flag that refuses a second value. If the last value won, a selection would have
// accounts that the first one excludes.
type once struct{ pflag.Value }

func (o once) Set(text string) error {
	if given := o.String(); given != "" && given != text {
		return errors.New("this flag takes only one value")
	}
	return o.Value.Set(text)
}

// markSelectionRare leaves only --label and --ledger in a command's help.
func markSelectionRare(cmd *cobra.Command) {
	cli.MarkRare(cmd.Flags(), labelsPage, "prefix", "search", "status", "expires-before", "below")
}

// selection is what selectionFlags ask for.
type selection struct {
	ledger string
	// filter is nil if it has no condition, so that older cluster versions accept the request.
	filter *ballastv1.AccountFilter
	// words are the flags of the filter, as the user could type them again.
	words string
}

// read checks the flags. The amount of --below belongs to a ledger, so it also selects that ledger.
func (f *selectionFlags) read(ctx context.Context, c *client.Client, options ...client.ReadOption) (s selection, err error) {
	s.ledger = f.ledger
	filter := &ballastv1.AccountFilter{Prefix: f.prefix, Search: f.search, Status: accountStatuses[f.status]}
	if f.status != "" && filter.GetStatus() == 0 {
		return s, cli.Usagef("--status %q: it must be frozen, in-debt or closed", f.status)
	}
	if filter.Labels, err = parseLabels("--label", f.labels); err != nil {
		return s, err
	}
	if filter.ExpiresBefore, err = f.readExpiry(ctx, c, options); err != nil {
		return s, err
	}
	if f.below != "" {
		if s.ledger, err = ledgerOrOnly(ctx, c, f.ledger, "--below compares amounts within one ledger"); err != nil {
			return s, err
		}
		d, err := ofLedger(ctx, c, s.ledger, options...)
		if err != nil {
			return s, err
		}
		below, err := d.parse("--below", f.below)
		if err != nil {
			return s, err
		}
		filter.Below = &below
	}
	if proto.Size(filter) > 0 {
		s.filter, s.words = filter, f.inWords(filter)
	}
	return s, nil
}

// readExpiry reads --expires-before. A duration counts from the cluster's time, which decides when
// grants end.
func (f *selectionFlags) readExpiry(ctx context.Context, c *client.Client, options []client.ReadOption) (int64, error) {
	if f.expiresBefore == "" {
		return 0, nil
	}
	if within, err := quantity.ParseDuration(f.expiresBefore); err == nil && within > 0 {
		now, _, err := c.Clock(ctx, options...)
		return now.UnixNano() + min(int64(within), math.MaxInt64-now.UnixNano()), err
	}
	at, err := cli.ParseLogTime("--expires-before", f.expiresBefore)
	return at.UnixNano(), err
}

func (f *selectionFlags) inWords(filter *ballastv1.AccountFilter) string {
	var words []string
	for _, pair := range labelsInWords(filter.GetLabels()) {
		words = append(words, "--label", pair)
	}
	for flag := range slices.Chunk(appendUsed(nil, "--prefix", f.prefix, "--search", f.search, "--status", f.status,
		"--expires-before", timetext.Format(filter.GetExpiresBefore()), "--below", f.below), 2) {
		words = append(words, flag[0], cli.ShellWord(flag[1]))
	}
	return strings.Join(words, " ")
}

// forListing returns the selection for ListAccounts. It uses the fields that older cluster versions
// know, if those are enough.
func (s selection) forListing() client.Filter {
	if s.filter == nil {
		return client.Filter{Ledger: s.ledger}
	}
	if proto.Equal(s.filter, &ballastv1.AccountFilter{Prefix: s.filter.GetPrefix(), Below: s.filter.Below}) {
		return client.Filter{Ledger: s.ledger, Prefix: s.filter.GetPrefix(), Below: s.filter.Below}
	}
	return client.Filter{Ledger: s.ledger, Match: s.filter}
}

// notesForThePast returns what a reader of figures about the past must know of the selection.
func (s selection) notesForThePast() []string {
	if s.filter == nil {
		return nil
	}
	return []string{"This covers only the accounts that match " + s.words + ". It selects by today's labels and state, not by those " +
		"of the past."}
}
