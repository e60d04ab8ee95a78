package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/termchange"
)

// operationFlags are the flags of every command that changes something.
type operationFlags struct {
	id, issuedAt, eventTime, reference string
	attempt                            uint32
	code                               codeFlag
	retryRefused, optimistic           bool
	ifLabels                           []string
	ifVersion                          uint64
	// allowance is what allowance set has read. Its notes need that if the leader is older than
	// 0.8.0.
	allowance *ballastv1.GetAllowanceResponse
}

func (f *operationFlags) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&f.id, "id", "", "operation `id`: a repeat with the same id changes nothing (default: a new one)")
	flags.Bool("dry-run", false, dryRunHelp) // see send
	flags.StringVar(&f.issuedAt, "issued-at", "", "`time` at which --id was created; needed only with cluster version 1")
	flags.Uint32Var(&f.attempt, "attempt", 1, "number of the attempt; --retry-refused chooses it for you")
	flags.BoolVar(&f.retryRefused, "retry-refused", false, "if this operation was refused before, try it again")
	flags.StringVar(&f.eventTime, "event-time", "", "`time` of the business event, kept with the entry")
	flags.Var(&f.code, "code", "your own classification: a number or its name")
	flags.Uint64Var(&f.ifVersion, "if-version", 0, "do it only if the account still has this `version`")
	flags.StringArrayVar(&f.ifLabels, "if-label", nil, "do it only if the account has this label, as `KEY=VALUE`")
	flags.BoolVar(&f.optimistic, "optimistic", false, "keep --id for all tries with --if-version")
	flags.StringVar(&f.reference, "reference", "", "your own reference `text`, kept with the entry")
	cli.MarkRare(flags, "docs/reference/cli.md", "attempt", "issued-at", "if-version", "if-label", "optimistic")
}

// apply copies the flags into an operation.
func (f *operationFlags) apply(c *client.Client, op *ballastv1.Operation) error {
	op.Id, op.Attempt, op.Code, op.CodeName, op.Reference = f.id, f.attempt, f.code.number, f.code.name, f.reference
	op.IfVersion, op.RetryRefused = f.ifVersion, f.retryRefused
	op.Optimistic = f.optimistic
	labels, err := parseLabels("--if-label", f.ifLabels)
	if err != nil {
		return err
	}
	requireLabels(op, labels)
	if f.attempt == 0 {
		return cli.Usagef("--attempt 0: attempts count from 1")
	}
	if op.Id == "" {
		if f.issuedAt != "" {
			return cli.Usagef("--issued-at needs --id, because --issued-at is the time when that id was created")
		}
		op.Id = c.NewID()
	}
	for _, t := range []struct {
		flag, text string
		target     *int64
	}{{"--issued-at", f.issuedAt, &op.IssuedAt}, {"--event-time", f.eventTime, &op.EventTime}} {
		if t.text == "" {
			continue
		}
		at, err := timetext.Parse(t.text)
		if err != nil {
			return cli.Usagef("%s: %v", t.flag, err)
		}
		*t.target = at.UnixNano()
	}
	if op.GetIssuedAt() == 0 {
		op.IssuedAt = stampOf(c, op.GetId())
	}
	return nil
}

// isRepeat reports whether the caller's id already has an answer.
func (f *operationFlags) isRepeat(ctx context.Context, c *client.Client) bool {
	if f.id == "" {
		return false
	}
	answer, _ := c.Operation(ctx, f.id) // without an answer, the command counts as new
	return answer.GetKnown()
}

// firstEntry returns the entry that took effect under the caller's id, or nil. A retry takes the
// terms that it does not give from there, because the account's may have changed since.
func (f *operationFlags) firstEntry(ctx context.Context, c *client.Client) *ballastv1.Entry {
	if f.id == "" {
		return nil
	}
	answer, _ := c.Operation(ctx, f.id) // without an answer, the command counts as new
	return answer.GetEntry()
}

// applyAndSubmit copies the flags into an operation and submits it.
func applyAndSubmit(
	ctx context.Context, a *cli.App, c *client.Client, flags *operationFlags, op *ballastv1.Operation, d denomination,
) error {
	if err := flags.apply(c, op); err != nil {
		return err
	}
	return submit(ctx, a, c, flags, op, d)
}

// submit sends one operation and shows its outcome.
func submit(ctx context.Context, a *cli.App, c *client.Client, flags *operationFlags, op *ballastv1.Operation, d denomination) error {
	answer, err := send(ctx, a, c, op)
	return showOutcome(ctx, a, c, flags, op, d, answer, err)
}

// showOutcome shows what send has returned for one operation.
func showOutcome(
	ctx context.Context, a *cli.App, c *client.Client, flags *operationFlags, op *ballastv1.Operation, d denomination,
	answer reply, err error,
) error {
	if said, is := errors.AsType[*client.StatusError](err); is && errors.Is(err, client.ErrUnknownCode) {
		return cli.Usagef("Nothing was changed. --%s", strings.TrimPrefix(said.Message, "operations[0]."))
	}
	if err != nil {
		return notAnswered(op, flags.id != "", err)
	}
	result := answer.results[0]
	view := viewOf(op, result, d)
	view.previewView = answer.view()
	view.announce(a)
	if opinfo.Applied(result) {
		outcome := answer.outcome(0)
		view.termsView = viewTerms(op, outcome)
		view.Unchanged = view.Unchanged || termchange.IsAbout(op) && result.GetEffect() == nil && outcome.GetUnchanged()
		return showApplied(ctx, a, &notes{
			c: c, op: op, d: d, sequence: view.Sequence, outcome: outcome, now: answer.foreseen.GetLogTime(), say: a.Note,
			before: cmp.Or(termchange.Allowance(outcome.GetBefore().GetAllowances(), op.GetSetAllowance().GetName()), flags.allowance),
		}, view)
	}
	usesID := flags.id != "" && (!answer.preview || result.GetReplayed())
	text, way := explainRefusal(ctx, c, op, result, d, usesID)
	view.Refusal = text
	if a.Format == render.JSON {
		if err := a.Write(nil, view); err != nil {
			return err
		}
	}
	return fmt.Errorf("%s: %s\n%s", refusedBefore(result), text, way)
}

// showApplied shows an operation that took effect, with what only its entries tell.
func showApplied(ctx context.Context, a *cli.App, n *notes, view *operationView) error {
	c, op := n.c, n.op
	d := n.d
	switch {
	case op.GetChargeback() != nil && a.Format == render.JSON:
		view.paidView = viewPaid(n.entry(ctx), d)
	case op.GetHold() != nil && view.Replayed:
		view.State = readHoldState(ctx, c, op.GetId())
	case view.Sequence == 0: // a preview has no entry
	case changesPeriod(op) && view.Changes == nil:
		view.Changes = readPeriodChanges(ctx, c, view.Sequence, d)
	}
	if err := writeApplied(a, "operation "+op.GetId(), retryFlags(op), view.grid(op), view); err != nil {
		return err
	}
	if a.Format == render.Table && view.replaced != "" {
		a.Note("Terms: %s.", view.replaced)
	}
	if a.Format != render.JSON {
		tellEffect(a, op, view)
	}
	view.tellShortfall(a, "")
	tellHoldState(a, op.GetId(), view.State)
	warnOfPriceInUnits(ctx, a, c, op.GetSetAllowance(), d)
	warnOfPriceInUnits(ctx, a, c, op.GetCreateGrant(), d)
	if a.Format == render.Table {
		n.tell(ctx)
	}
	return nil
}

// writeApplied writes the answer to a change that took effect. If it cannot, the error says so,
// because a caller who takes the command for failed would make the change twice.
func writeApplied(a *cli.App, what, retry string, grid *render.Grid, view any) error {
	if a.DryRun {
		return a.Write(grid, view)
	}
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE) // or a closed pipe would end the program silently
	defer signal.Stop(brokenPipe)
	if err := a.Write(grid, view); err != nil {
		return fmt.Errorf("%s was applied, but its answer could not be written: %w\n"+
			"To see the answer, run the same command with %s. Without that id, the change would be made twice", what, err, retry)
	}
	return nil
}

// notAnswered says how to find out the outcome of an operation. ownID means that the caller gave
// the id, so an earlier call may have sent it.
func notAnswered(op *ballastv1.Operation, ownID bool, err error) error {
	var unknown *client.UnknownOutcomeError
	if errors.As(err, &unknown) {
		return wordedError{err: err, text: fmt.Sprintf("outcome of operation %s unknown: %s\n"+
			"it may have taken effect. Run the same command again with %s: it takes effect at most once.\n"+
			"What became of it: ballast operation get %s", op.GetId(), cli.InWords(unknown.Cause), retryFlags(op), cli.ShellWord(op.GetId()))}
	}
	if said, is := errors.AsType[*client.StatusError](err); is && errors.Is(err, client.ErrInvalid) {
		// Only the leader checks these two, and their fields have the names of the flags.
		field, problem, _ := strings.Cut(strings.TrimPrefix(said.Message, "operations[0]."), ": ")
		if field == "timezone" || field == "from" {
			return cli.Usagef("--%s: %s", field, problem)
		}
	}
	if errors.Is(err, client.ErrInvalid) {
		return err
	}
	earlier := ""
	if ownID {
		earlier = "; an earlier call with this id may have been applied: ballast operation get " + cli.ShellWord(op.GetId())
	}
	return fmt.Errorf("%w\nnothing was done by this call (operation %s)%s", err, op.GetId(), earlier)
}

// retryFlags returns the flags with which the same command is a retry.
func retryFlags(op *ballastv1.Operation) string {
	flags := "--id " + cli.ShellWord(op.GetId())
	if op.GetAttempt() > 1 {
		flags += fmt.Sprintf(" --attempt %d", op.GetAttempt())
	}
	return flags
}

func stampOf(c *client.Client, id string) int64 {
	if stamp, carried := client.IssuedAt(id); carried {
		return stamp
	}
	stamp, _ := client.IssuedAt(c.NewID()) // the present, as the client stamps it
	return stamp
}

// operationView is the outcome of an operation in JSON. It omits fields that do not apply.
type operationView struct {
	Operation string `json:"operation"`
	Attempt   uint32 `json:"attempt"`
	IssuedAt  string `json:"issued_at"`
	// Result is "applied" or the reason for a refusal. Refusal explains that reason in a sentence.
	Result  string `json:"result"`
	Refusal string `json:"refusal,omitempty"`
	// Replayed means that this repeats the first answer.
	Replayed bool `json:"replayed"`
	// AnsweredAt is when a repeated answer was first given.
	AnsweredAt string `json:"answered_at,omitempty"`
	Sequence   uint64 `json:"sequence,omitempty"`
	Ledger     string `json:"ledger,omitempty"`
	// State is the present state of a repeated hold.
	State string `json:"state,omitempty"`

	Account           string `json:"account,omitempty"`
	Hold              string `json:"hold,omitempty"`
	Grant             string `json:"grant,omitempty"`
	Charge            string `json:"charge,omitempty"`
	Reversed          uint64 `json:"reversed,omitempty"`
	TopUp             string `json:"top_up,omitempty"`
	Payment           string `json:"payment,omitempty"`
	PaymentSequence   uint64 `json:"payment_sequence,omitempty"`
	DebitAccount      string `json:"debit_account,omitempty"`
	CreditAccount     string `json:"credit_account,omitempty"`
	Amount            string `json:"amount,omitempty"`
	AmountUnits       string `json:"amount_units,omitempty"`
	Posted            string `json:"posted,omitempty"`
	PostedUnits       string `json:"posted_units,omitempty"`
	DebitPosted       string `json:"debit_posted,omitempty"`
	DebitPostedUnits  string `json:"debit_posted_units,omitempty"`
	CreditPosted      string `json:"credit_posted,omitempty"`
	CreditPostedUnits string `json:"credit_posted_units,omitempty"`
	Asked             string `json:"asked,omitempty"`
	AskedUnits        string `json:"asked_units,omitempty"`
	Available         string `json:"available,omitempty"`
	AvailableUnits    string `json:"available_units,omitempty"`
	Restricted        string `json:"restricted,omitempty"`
	RestrictedUnits   string `json:"restricted_units,omitempty"`
	NextAllowanceAt   string `json:"next_allowance_at,omitempty"`
	unchargedView
	paidView
	// Revoked is the part taken from a grant that has not started. Amount is then 0.
	Revoked      string `json:"revoked,omitempty"`
	RevokedUnits string `json:"revoked_units,omitempty"`
	effectView
	termsView
	previewView

	// RefusedBy is the account that a refusal is about, if that is not Account. If an account with
	// a parent spends, it is the level that refused. Cap is the cap that refused.
	RefusedBy string           `json:"refused_by,omitempty"`
	Cap       *refusingCapView `json:"cap,omitempty"`
}

// refusingCapView is the cap that refused an operation, in JSON. It has a period or a window.
type refusingCapView struct {
	Limit      string `json:"limit"`
	LimitUnits string `json:"limit_units"`
	Period     string `json:"period,omitempty"`
	Timezone   string `json:"timezone,omitempty"`
	Window     string `json:"window,omitempty"`
	RoomAt     string `json:"room_at,omitempty"`
	// Code is that of the charge, if the cap is for certain codes.
	Code uint32 `json:"code,omitempty"`
}

func viewRefusingCap(c *ballastv1.RefusingCap, d denomination) *refusingCapView {
	if c == nil {
		return nil
	}
	v := &refusingCapView{Period: c.GetPeriod(), Timezone: c.GetTimezone(), RoomAt: timetext.Format(c.GetRoomAt()), Code: c.GetCode()}
	v.Limit, v.LimitUnits = d.withUnits(c.GetLimit())
	if c.GetWindow() != 0 {
		v.Window = time.Duration(c.GetWindow()).String()
	}
	return v
}

func viewOf(op *ballastv1.Operation, result *ballastv1.Result, d denomination) *operationView {
	v := &operationView{
		Operation: op.GetId(), Attempt: op.GetAttempt(), IssuedAt: timetext.Format(op.GetIssuedAt()),
		Result: opinfo.CodeName(result.GetCode()), Replayed: result.GetReplayed(), Sequence: result.GetSequence(), Ledger: d.ledger,
	}
	if result.GetAnsweredAt() != 0 {
		v.AnsweredAt = timetext.Format(result.GetAnsweredAt())
	}
	show := func(units int64, text, digits *string) {
		*text, *digits = d.format(units), strconv.FormatInt(units, 10)
	}
	applied := opinfo.Applied(result)
	layout := opinfo.LayoutOf(op)
	v.Account, v.Hold, v.TopUp, v.Reversed = subject(op), holdOf(op), topUpOf(op), op.GetReverse().GetSequence()
	v.Payment, v.PaymentSequence = op.GetChargeback().GetPayment(), op.GetChargeback().GetSequence()
	v.Charge = op.GetRefund().GetCharge()
	v.Grant, v.Cap = grantOf(op), viewRefusingCap(result.GetCap(), d)
	if result.GetAccount() != v.Account {
		v.RefusedBy = result.GetAccount()
	}
	if _, fixed := opinfo.FixedAmount(op); fixed || applied && layout.HasAmount() {
		show(opinfo.Amount(op, result), &v.Amount, &v.AmountUnits)
	}
	if applied && op.GetCharge() != nil {
		v.unchargedView = viewUncharged(result.GetAmount(), result.GetUncharged(), d)
	}
	if applied && result.GetAmount() == 0 {
		v.Revoked, v.RevokedUnits = d.unlessZero(unstartedCredit(op, result))
	}
	switch posted, known := opinfo.Posted(op, result); {
	case layout == opinfo.TransferResult:
		v.Account, v.DebitAccount, v.CreditAccount = "", v.Account, opinfo.AccountOn(op, opinfo.Credited)
		if applied {
			show(posted, &v.DebitPosted, &v.DebitPostedUnits)
			show(result.GetCreditPosted(), &v.CreditPosted, &v.CreditPostedUnits)
		}
	case applied && known && layout.HasAmount():
		show(posted, &v.Posted, &v.PostedUnits)
	case applied && v.Reversed != 0: // the balance of the account that the reversal debited
		show(result.GetDebitPosted(), &v.Posted, &v.PostedUnits)
	}
	if opinfo.OfCode(result.GetCode()).ComparesAmounts() {
		show(result.GetAsked(), &v.Asked, &v.AskedUnits)
	}
	if applied && layout.HasAmount() || opinfo.OfCode(result.GetCode()).ComparesAmounts() {
		show(result.GetAvailable(), &v.Available, &v.AvailableUnits)
		v.Restricted, v.RestrictedUnits = d.unlessZero(result.GetRestricted())
	}
	v.effectView = viewEffect(result.GetEffect(), d)
	v.NextAllowanceAt = timetext.Format(result.GetNextAllowanceAt())
	return v
}

// subjectColumns name the column for what an operation is about.
var subjectColumns = map[opinfo.Field]string{
	opinfo.Ledger: "ledger", opinfo.Account: "account", opinfo.Hold: "hold", opinfo.TopUp: "top_up", opinfo.Grant: "grant",
	opinfo.Payment: "payment", opinfo.Entry: "payment", opinfo.Charge: "charge",
}

// sequenceCell is empty for an operation that has no entry.
func sequenceCell(sequence uint64) string {
	if sequence == 0 {
		return ""
	}
	return strconv.FormatUint(sequence, 10)
}

// grid shows an operation that took effect.
func (v *operationView) grid(op *ballastv1.Operation) *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "operation", Wide: true}, {Name: "result"}, {Name: "sequence", Right: true, Drop: 4, Wide: v.Sequence == 0},
	}}
	if !v.Preview && (op.GetHold() != nil || op.GetCreateGrant() != nil) {
		g.Columns[0].Wide = false // the id of the hold or the grant, which later commands need
	}
	cells := []string{v.Operation, v.resultInWords(v.Replayed), sequenceCell(v.Sequence)}
	add := func(name, cell string, right bool) {
		g.Columns = append(g.Columns, render.Column{Name: name, Right: right})
		cells = append(cells, cell)
	}
	switch about := opinfo.Subject(op).Class(); {
	case v.DebitAccount != "":
		add("amount", v.Amount, true)
		add("debit_account", v.DebitAccount, false)
		add("debit_posted", v.DebitPosted, true)
		add("credit_account", v.CreditAccount, false)
		add("credit_posted", v.CreditPosted, true)
		g.Columns[len(g.Columns)-1].Drop = 1 // the payee's balance is less important here
	case op.GetHold() != nil:
		add("account", v.Account, false)
		add("held", v.Amount, true)
	case v.Reversed != 0:
		add("reversed", strconv.FormatUint(v.Reversed, 10), true)
		add("amount", v.Amount, true)
	default:
		add(subjectColumns[about], cmp.Or(opinfo.Subject(op).ID, strconv.FormatUint(v.PaymentSequence, 10)), false)
		if v.Revoked != "" {
			add("revoked", v.Revoked, true)
		} else if v.Amount != "" {
			add("amount", v.Amount, true)
		}
		if v.Uncharged != "" {
			add("uncharged", v.Uncharged, true)
		}
		if v.Posted != "" {
			add("posted", v.Posted, true)
		}
	}
	if v.Available != "" {
		add("available", v.Available, true)
	}
	if v.Restricted != "" {
		add("restricted", v.Restricted, true)
	}
	g.Columns = append(g.Columns, render.Column{Name: "issued_at", Wide: true})
	cells = append(cells, v.IssuedAt)
	if v.Expired != "" {
		g.Columns, cells = append(g.Columns, expiredColumn), append(cells, v.Expired)
	}
	g.Add(cells...)
	return g
}
