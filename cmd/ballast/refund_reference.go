package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/refusal"
)

// referenceRefundTime is how long the refund of a reference may take if --timeout is not given.
const referenceRefundTime = time.Minute

// referenceRefundFlags name the charges of ballast refund --of-reference.
type referenceRefundFlags struct{ reference, account string }

func (f *referenceRefundFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().Var(cli.NotEmpty(&f.reference), "of-reference", "give back all charges with this `text` as their reference")
	cmd.Flags().Var(cli.NotEmpty(&f.account), "account", "with --of-reference: the `account` that was charged, or its parent")
}

func (f *referenceRefundFlags) isGiven() bool { return f.reference != "" || f.account != "" }

// check refuses a command line that mixes the refund of a reference with that of one charge.
func (f *referenceRefundFlags) check(cmd *cobra.Command, args []string) error {
	switch {
	case f.reference == "":
		return cli.Usagef("--account needs --of-reference. To refund one charge, give only its id")
	case f.account == "":
		return cli.Usagef("--of-reference needs --account, because other customers may have the same reference")
	case len(args) > 0:
		return cli.Usagef("unexpected argument %q: --of-reference gives back all that is left, and takes no CHARGE or AMOUNT", args[0])
	}
	for _, name := range []string{
		"attempt", "code", "event-time", "if-label", "if-version", "in-parts", "issued-at", "ledger", "made-by", "optimistic",
	} {
		if cmd.Flags().Changed(name) {
			return cli.Usagef("--%s does not work with --of-reference", name)
		}
	}
	return nil
}

func (f *referenceRefundFlags) refund(ctx context.Context, cmd *cobra.Command, a *cli.App, c *client.Client, own *operationFlags) error {
	short, cancel := context.WithTimeout(ctx, a.Timeout) // an unreachable cluster is reported as soon as usual
	defer cancel()
	root, err := rootOf(short, c, f.account)
	if err != nil {
		return err
	}
	timeout := referenceRefundTime
	if cmd.Flags().Changed("timeout") {
		timeout = a.Timeout
	}
	ctx, cancel = context.WithTimeout(ctx, timeout)
	defer cancel()
	call := c.RefundReference
	if a.DryRun {
		call = c.PreviewReferenceRefund
	}
	id := cmp.Or(own.id, c.NewID())
	refund, err := call(ctx, f.account, f.reference, client.ID(id), client.WithReference(own.reference))
	if unknown, is := errors.AsType[*client.UnknownOutcomeError](err); is {
		return wordedError{err: err, text: fmt.Sprintf("outcome of the refund unknown: %s\n"+
			"some charges may have been refunded. To finish it, run the same command again with --id %s. To see what is left, add --dry-run",
			cli.InWords(unknown.Cause), cli.ShellWord(id))}
	}
	if refund == nil {
		return err
	}
	return showReferenceRefund(a, refund, root)
}

// rootOf returns the account that pays for an account's charges.
func rootOf(ctx context.Context, c *client.Client, id string) (string, error) {
	for {
		account, err := anyCopyOf(ctx, c, id)
		if err != nil || account.GetParent() == "" {
			return id, err
		}
		id = account.GetParent()
	}
}

// referenceRefundView is the refund of a reference, in JSON.
type referenceRefundView struct {
	Operation string `json:"operation"`
	Result    string `json:"result"`
	previewView
	Replayed       bool            `json:"replayed"`
	Account        string          `json:"account"`
	Reference      string          `json:"reference"`
	Ledger         string          `json:"ledger"`
	Charges        uint32          `json:"charges"`
	Amount         string          `json:"amount"`
	AmountUnits    string          `json:"amount_units"`
	Expired        string          `json:"expired"`
	ExpiredUnits   string          `json:"expired_units"`
	Changes        []*periodChange `json:"changes,omitempty"`
	Estimated      bool            `json:"estimated,omitempty"`
	Available      string          `json:"available"`
	AvailableUnits string          `json:"available_units"`

	WriteOffCancelled      string `json:"write_off_cancelled,omitempty"`
	WriteOffCancelledUnits string `json:"write_off_cancelled_units,omitempty"`

	OpenHolds      uint32 `json:"open_holds"`
	Held           string `json:"held"`
	HeldUnits      string `json:"held_units"`
	NewerCharges   uint32 `json:"newer_charges"`
	LeftCharges    uint32 `json:"left_charges"`
	Left           string `json:"left"`
	LeftUnits      string `json:"left_units"`
	OldestSequence uint64 `json:"oldest_sequence,omitempty"`
	Refusal        string `json:"refusal,omitempty"`
	Page           string `json:"page,omitempty"`
}

func viewReferenceRefund(r *ballastv1.ReferenceRefund, isPreview bool) *referenceRefundView {
	d := denomination{ledger: r.GetLedger(), scale: r.GetScale()}
	v := &referenceRefundView{
		Operation: r.GetOperation(), Result: "applied", Preview: isPreview, Replayed: r.GetReplayed(),
		Account: r.GetAccount(), Reference: r.GetReference(), Ledger: r.GetLedger(), Charges: r.GetCharges(), OpenHolds: r.GetOpenHolds(),
		NewerCharges: r.GetNewerCharges(), LeftCharges: r.GetLeftCharges(), OldestSequence: r.GetOldestSequence(),
		Changes: viewChanges(&ballastv1.Effect{Changes: r.GetChanges()}, d), Estimated: r.GetEstimated(),
	}
	if refused := r.GetRefusal(); refused != nil {
		v.Result = opinfo.CodeName(refused.GetCode())
	}
	v.Amount, v.AmountUnits = d.withUnits(r.GetAmount())
	v.Expired, v.ExpiredUnits = d.withUnits(r.GetExpired())
	v.WriteOffCancelled, v.WriteOffCancelledUnits = d.unlessZero(r.GetWriteOffCancelled())
	v.Available, v.AvailableUnits = d.withUnits(r.GetAvailable())
	v.Held, v.HeldUnits = d.withUnits(r.GetHeld())
	v.Left, v.LeftUnits = d.withUnits(r.GetLeft())
	return v
}

func (v *referenceRefundView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "operation", Wide: true},
		{Name: "result"},
		{Name: "reference", Shorten: true},
		{Name: "charges", Right: true},
		{Name: "amount", Right: true},
		{Name: "expired", Right: true},
		{Name: "available", Right: true, Wide: v.Preview},
	}}
	g.Rows = [][]string{{v.Operation, v.resultInWords(v.Replayed), v.Reference, fmt.Sprint(v.Charges), v.Amount, v.Expired, v.Available}}
	return g
}

func showReferenceRefund(a *cli.App, r *ballastv1.ReferenceRefund, root string) error {
	view := viewReferenceRefund(r, a.DryRun)
	view.announce(a)
	retry := "--id " + cli.ShellWord(r.GetOperation())
	if r.GetRefusal() == nil {
		if err := writeApplied(a, "refund "+r.GetOperation(), retry, view.grid(), view); err != nil {
			return err
		}
		if a.Format != render.JSON {
			tellReferenceRefund(a, r, view, root)
		}
		return nil
	}
	cause, rest := refusal.OfReference(r, spell).ExplainReference(r)
	view.Refusal, view.Page = cause, opinfo.RefusalPage(view.Result)
	if a.Format == render.JSON {
		if err := a.Write(nil, view); err != nil {
			return err
		}
	}
	if r.GetAmount() != 0 {
		rest += " This refund has " + retry
	}
	return fmt.Errorf("refused: %s\n%s\nSee %s", cause, rest, view.Page)
}

// tellReferenceRefund says what the customer does not get back.
func tellReferenceRefund(a *cli.App, r *ballastv1.ReferenceRefund, view *referenceRefundView, root string) {
	if r.GetCharges() == 0 && r.GetNewerCharges() == 0 {
		a.Note("Nothing is left to refund.")
	}
	if r.GetExpired() != 0 {
		a.Note("Of the amount, %s came from grants that have ended, so it expires at once. To give the customer that part too: "+
			"ballast grant create %s %[1]s --free --id %[3]s",
			view.Expired, cli.ShellWord(root), cli.ShellWord(opid.OfCharge(view.Operation, "-goodwill")))
	}
	tellReturnedCredit(a, view.Changes)
	tellCancelledWriteOff(a, view.WriteOffCancelled)
	if view.Estimated {
		a.Note("What expires at once, and the money to refund, are estimates. The real command's answer has the exact figures.")
	}
	if r.GetOpenHolds() != 0 {
		a.Note("Open holds with this reference: %d, for %s. They stay open, and what they charge later is not refunded.",
			view.OpenHolds, view.Held)
	}
	if r.GetNewerCharges() != 0 {
		a.Note("This refund leaves out %s that came after it. To refund what is left, use a new --id.", refusal.Charges(view.NewerCharges))
	}
	if view.OldestSequence != 0 {
		a.Note("Entries before %d have expired. Charges among them are not refunded.", view.OldestSequence)
	}
}
