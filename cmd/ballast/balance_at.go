package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// pastBalanceView is a past balance in JSON.
type pastBalanceView struct {
	Account     string `json:"account"`
	Ledger      string `json:"ledger"`
	Posted      string `json:"posted"`
	PostedUnits string `json:"posted_units"`
	// Sequence is the last entry of any account that counts. LastSequence is the account's own
	// newest entry at that point; 0 if it had none.
	Sequence     uint64 `json:"sequence"`
	LastSequence uint64 `json:"last_sequence"`
	// Final means that no later change can affect this balance.
	Final bool      `json:"final"`
	Read  *readView `json:"read,omitempty"`
}

// newBalanceAtCommand is the name of balance --at in version 0.1.0.
func newBalanceAtCommand(a *app) *cobra.Command {
	var read reading
	cmd := &cobra.Command{
		Use:   "balance-at ACCOUNT SEQUENCE|TIME",
		Short: "Show a balance in the past: balance --at",
		Args:  args("ACCOUNT", "SEQUENCE|TIME"),
	}
	cmd.RunE = a.bounded(func(ctx context.Context, c *client.Client, args []string) error {
		return a.showPastBalance(ctx, c, args[0], args[1], &read)
	})
	read.addFlags(cmd.Flags())
	return cmd
}

// showPastBalance shows the posted balance at a time, or right after an entry of any account.
func (a *app) showPastBalance(ctx context.Context, c *client.Client, account, at string, read *reading) error {
	answer, err := pastBalance(ctx, c, account, at, read.options())
	if err != nil {
		return notOpenYet(ctx, c, err, account)
	}
	d := denomination{ledger: answer.GetLedger(), scale: answer.GetScale()}
	view := &pastBalanceView{
		Account: account, Ledger: d.ledger, Posted: d.format(answer.GetPosted()), PostedUnits: strconv.FormatInt(answer.GetPosted(), 10),
		Sequence: answer.GetSequence(), LastSequence: answer.GetLastSequence(), Final: answer.GetFinal(),
	}
	if read.stale {
		view.Read = read.view()
	}
	if err := a.write(view.grid(), view); err != nil {
		return err
	}
	if !view.Final && a.format == render.Table {
		a.note("This is the balance so far. It is final once the cluster has written something after %s.", at)
	}
	read.tell(a)
	return nil
}

// notOpenYet distinguishes an account that was opened later from one that does not exist.
func notOpenYet(ctx context.Context, c *client.Client, err error, id string) error {
	if !errors.Is(err, client.ErrUnknownAccount) {
		return err
	}
	if _, now := c.Account(ctx, id, client.Stale()); now != nil {
		return accountError(err, id)
	}
	return fmt.Errorf("account %q was not open yet. Its first entry: ballast statement %s --forward --limit 1", id, shellWord(id))
}

// pastBalance reads digits as a sequence number, and anything else as a time.
func pastBalance(ctx context.Context, c *client.Client, account, at string, options []client.ReadOption) (*ballastv1.GetPastBalanceResponse, error) {
	if isDigits(at) {
		sequence, err := strconv.ParseUint(at, 10, 64)
		if err != nil {
			return nil, usagef("sequence %s: it is not within 0 to 2^64-1", at)
		}
		return c.BalanceAfter(ctx, account, sequence, options...)
	}
	time, err := parseLogTime("--at", at)
	if err != nil {
		return nil, err
	}
	return c.BalanceAt(ctx, account, time, options...)
}

func (v *pastBalanceView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "account"},
		{Name: "ledger"},
		{Name: "posted", Right: true},
		{Name: "posted_units", Right: true, Wide: true},
		{Name: "sequence", Right: true, Wide: true},
		{Name: "last_sequence", Right: true, Wide: true},
		{Name: "final", Wide: true},
	}}
	g.Add(v.Account, v.Ledger, v.Posted, v.PostedUnits, strconv.FormatUint(v.Sequence, 10), strconv.FormatUint(v.LastSequence, 10),
		strconv.FormatBool(v.Final))
	return g
}
