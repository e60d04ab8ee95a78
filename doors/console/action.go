package console

import (
	"cmp"
	"crypto/rand"
	"errors"
	"maps"
	"net/http"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/issuetime"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// An action is one operation or group. Its form gets the operation's id before it is shown, and
// keeps it in its address. So the cluster applies it once, whoever sends it how often, and the
// console needs no state.

// action is something that a writer can do to an account.
type action struct {
	// Name is the last part of its path.
	Name, Title string
	// HasAmount means that the user enters an amount, and reviews it before it moves.
	HasAmount bool
	// plan describes the action, and returns its operations. They must follow from the form's
	// fields alone, so that they are the same each time the form is sent.
	plan func(*pageRequest, *form) ([]*ballastv1.Operation, error)
	// run takes the place of plan if the leader makes the operations. It answers the request.
	run func(*pageRequest, *form) error
}

var actions = []action{
	{Name: "refund", Title: "Refund a charge", HasAmount: true, plan: planRefund},
	{Name: refundReferenceAction, Title: "Refund all charges of a reference", run: answerReferenceRefund},
	{Name: "goodwill", Title: "Give goodwill credit", HasAmount: true, plan: planGoodwill},
	{Name: "write-off", Title: "Write off debt", HasAmount: true, plan: planWriteOff},
	{Name: "release", Title: "Release a hold", plan: planRelease},
	{Name: "suspend", Title: "Suspend the account", plan: planSuspend},
	{Name: "end-suspension", Title: "End the suspension", plan: planEndSuspension},
	{Name: "freeze", Title: "Freeze the account", plan: planFreeze},
	{Name: "unfreeze", Title: "Unfreeze the account", plan: planUnfreeze},
}

const (
	// beforeReason stands between the user and the reason in the reference of an action's entry.
	beforeReason = ": "
	// maxReasonBytes leaves room for the longest user in a reference of 255 bytes.
	maxReasonBytes = 175
)

// signature is who did an action, and why.
type signature struct{ User, Reason string }

// signatureOf returns nil unless an entry is that of an action. Any writer can send such an id and
// such a reference, so the user must also be the entry's caller.
func signatureOf(e *ballastv1.Entry) *signature {
	user, reason, found := strings.Cut(e.GetReference(), beforeReason)
	if !found || !opid.ConsoleAction.MatchString(e.GetOperationId()) || !callername.CanBeUser(e.GetCaller(), user) {
		return nil
	}
	return &signature{user, reason}
}

// serve shows the form for GET, and does the action for POST.
func (a action) serve(v *pageRequest) error {
	if err := v.r.ParseForm(); err != nil {
		return badForm()
	}
	f := &form{action: a, calendar: v.calendar, Writer: v.Writer, Fields: v.r.Form, Problems: map[string]string{}}
	f.posted = v.r.Method == http.MethodPost
	switch id := f.Fields.Get("id"); {
	case v.unknown:
		return &noticeError{http.StatusServiceUnavailable, notice{Title: "This member is catching up", Text: "Reload the page in a moment."}}
	case v.Writer == "":
		return &noticeError{http.StatusForbidden, notice{
			Title: "This session is read-only", Text: "Nothing was done. Ask an operator for a writer's link, or run this command:",
			Command: "ballast console --role writer",
		}}
	case id == "" && !f.posted:
		f.Fields.Set("id", "console-"+strings.ToLower(rand.Text()))
		http.Redirect(v.w, v.r, Path+a.Name+"?"+f.Fields.Encode(), http.StatusSeeOther)
		return nil
	case !opid.ConsoleAction.MatchString(id), strings.Contains(id, "/"):
		return badForm()
	}
	v.fresh = true
	sent := maps.Clone(f.Fields) // a plan may change them, and a second try must be the same as the first
	err := f.answer(v)
	if f.posted && unanswered(err) {
		f.Fields = sent
		f.Unanswered, f.Reviewing = why(v.causeOf(err)), true
		return v.render(http.StatusServiceUnavailable, "action", a.Title, f)
	}
	return err
}

// unanswered reports whether the same form may get an answer if it is sent again.
func unanswered(err error) bool {
	var told *noticeError
	var wrong *client.InvalidError
	return err != nil && !errors.As(err, &told) && !errors.As(err, &wrong) && !denied(err)
}

func badForm() error {
	return &noticeError{http.StatusBadRequest, notice{
		Title: "This form is incomplete", Text: "Nothing was done. Open the customer's page, and start again from there.",
	}}
}

func (f *form) answer(v *pageRequest) (err error) {
	if f.Account, err = v.client.Account(v.ctx, f.Fields.Get("account"), v.read()...); err != nil {
		return notFound(err)
	}
	f.Asset = v.assetOf(f.Account.GetLedger())
	v.warnOfStandby(f.Account.GetLedger())
	if f.run != nil {
		return f.run(v, f)
	}
	ops, unplanned := f.plan(v, f)
	// This read follows the plan, so that the form never takes its own effect for somebody else's.
	earlier, err := v.client.Operation(v.ctx, f.Fields.Get("id"))
	switch {
	case err != nil:
		return err
	case earlier.GetKnown():
		return f.conclude(v, earlier.GetResult(), true)
	case unplanned != nil:
		return notFound(unplanned)
	}
	var reason string
	if f.filledIn() {
		reason = f.reason()
	}
	f.Reviewing = f.filledIn() && len(f.Problems) == 0
	confirmed := f.posted && f.Reviewing && f.Outdated == ""
	if !confirmed && len(ops) > 0 && f.Obstacle == "" && f.Problems["amount"] == "" {
		if err := f.preview(v, ops); err != nil {
			return err
		}
	}
	switch {
	case !f.posted:
		return v.render(http.StatusOK, "action", f.Title, f)
	case f.Obstacle != "" || f.Outdated != "":
		return v.render(http.StatusConflict, "action", f.Title, f)
	case len(f.Problems) > 0:
		return v.render(http.StatusUnprocessableEntity, "action", f.Title, f)
	}
	for _, op := range ops {
		op.Id, op.Reference = f.Fields.Get("id"), f.Writer+beforeReason+reason
	}
	return f.submit(v, ops)
}

func (f *form) submit(v *pageRequest, ops []*ballastv1.Operation) error {
	results, err := issuetime.Submit(v.ctx, v.client, client.Group(client.NameGroup(ops...)...)...)
	if wrong := (*client.InvalidError)(nil); errors.As(err, &wrong) {
		return &noticeError{http.StatusUnprocessableEntity, notice{
			Title: "Nothing was done", Text: capitalized(wrong.Problem) + ".", Open: "Back to the customer", To: f.Back(),
		}}
	}
	if err != nil {
		return err
	}
	return f.conclude(v, results[results[0].GetFailedMember()], results[0].GetReplayed())
}

// notFound explains an error about something that the form names and that does not exist.
func notFound(err error) error {
	for _, missing := range []error{client.ErrUnknownAccount, client.ErrUnknownEntry, client.ErrExpired, client.ErrUnknownHold} {
		if errors.Is(err, missing) {
			return &noticeError{http.StatusNotFound, notice{
				Title: "Not found", Text: "Nothing was done. The account, entry or hold does not exist, or is too old to be kept.",
			}}
		}
	}
	return err
}

// conclude leads to the entry that has the form's id, or explains the refusal.
func (f *form) conclude(v *pageRequest, result *ballastv1.Result, repeated bool) error {
	// A conflict has a sequence number too: the form took effect with other values in another tab.
	if sequence := result.GetSequence(); sequence != 0 {
		field := "done"
		if repeated || !opinfo.Applied(result) {
			field = "done-before"
		}
		to := address(customerPath, "q", f.Fields.Get("account"), field, strconv.FormatUint(sequence, 10))
		http.Redirect(v.w, v.r, to, http.StatusSeeOther)
		return nil
	}
	// A refusal is final for its id, so a form with a new id cannot do the same thing twice.
	again := Path + f.Name + "?" + f.without("id", "review").Encode()
	return &noticeError{http.StatusConflict, notice{
		Title: "Nothing was done", Text: f.refusalInWords(result), Open: "Start again", To: again,
	}}
}

func (f *form) refusalInWords(result *ballastv1.Result) string {
	cause := opinfo.OfCode(result.GetCode()).StaffCause
	switch refusal := client.AsRefusal(nil, result); {
	case errors.Is(refusal, client.ErrExceedsEntry) && f.HasAmount:
		return "Only " + f.text(result.GetAvailable()) + " of this charge is left to refund."
	case errors.Is(refusal, client.ErrExceedsDebt) && result.GetAvailable() == 0:
		return "The customer owes nothing."
	case errors.Is(refusal, client.ErrExceedsDebt):
		return "The customer owes only " + f.text(result.GetAvailable()) + "."
	case errors.Is(refusal, client.ErrDailyLimitExceeded) && f.HasAmount:
		return cause + " You can give " + f.text(result.GetAvailable()) + " more today."
	case errors.Is(refusal, client.ErrAccountFrozen) && !activity.IsSystem(result.GetAccount()):
		return "The account " + result.GetAccount() + " is frozen, so this money cannot move. Unfreeze it first."
	case errors.Is(refusal, client.ErrAccountClosed):
		return "The account " + result.GetAccount() + " is closed."
	case errors.Is(refusal, client.ErrHasParent):
		return "This account has no money of its own. Give the credit to the account at the top, which pays for it."
	case errors.Is(refusal, client.ErrOverflow):
		return "This amount is too large."
	}
	return cmp.Or(cause, "The cluster refuses it: "+opinfo.CodeInWords(result.GetCode())+".")
}
