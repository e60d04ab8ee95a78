package console

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const refundReferenceAction = "refund-reference"

// answerReferenceRefund shows and does the refund of a reference. The leader makes its operations,
// and a repeat of the form finishes it.
func answerReferenceRefund(v *pageRequest, f *form) error {
	account, reference := f.Fields.Get("account"), f.Fields.Get("reference")
	signature, err := f.referenceRefundSignature(v)
	if err != nil {
		return err
	}
	options := []client.OpOption{client.ID(f.Fields.Get("id"))}
	if signature != "" {
		options = append(options, client.WithReference(signature))
	}
	defer v.allowSearch()()
	preview, err := v.client.PreviewReferenceRefund(v.ctx, account, reference, options...)
	switch {
	case preview == nil:
		return f.refundNotBegun(err)
	case errors.Is(err, client.ErrConflict):
		return f.concludeConflict(v, preview)
	case preview.GetReplayed() && preview.GetSequence() != 0:
		return showRefunded(v, preview)
	}
	f.describeReferenceRefund(preview)
	if f.Obstacle == "" && preview.GetSequence() == 0 { // once the refund has begun, its charges are settled
		if err := f.checkSeen(v, preview); err != nil {
			return err
		}
	}
	if confirmed := f.posted && f.Obstacle+f.Outdated == "" && len(f.Problems) == 0; !confirmed {
		v.omit("What the refund leaves out", v.warnOfWhatStays(f, reference))
	}
	switch {
	case !f.posted:
		return v.render(http.StatusOK, "action", f.Title, f)
	case f.Obstacle != "" || f.Outdated != "":
		return v.render(http.StatusConflict, "action", f.Title, f)
	case len(f.Problems) > 0:
		return v.render(http.StatusUnprocessableEntity, "action", f.Title, f)
	}
	refund, err := v.client.RefundReference(v.ctx, account, reference, options...)
	switch {
	case refund == nil:
		return f.refundNotBegun(err)
	case errors.Is(err, client.ErrConflict):
		return f.concludeConflict(v, refund)
	case refund.GetRefusal() != nil || refund.GetSequence() == 0:
		f.Facts = nil
		f.Obstacle = f.refundObstacle(refund)
		return v.render(http.StatusConflict, "action", f.Title, f)
	}
	return showRefunded(v, refund)
}

// referenceRefundSignature returns the reference for the refund's entries, or "" if there is none
// yet. A refund that has begun keeps its reference, because a repeat needs the same text.
func (f *form) referenceRefundSignature(v *pageRequest) (string, error) {
	earlier, err := v.client.Operation(v.ctx, f.Fields.Get("id"))
	if first := earlier.GetEntry(); first != nil {
		if signed := signatureOf(first); signed != nil {
			f.Fields.Set("reason", signed.Reason)
			f.Reviewing, f.Begun = true, true
		}
		return first.GetReference(), nil
	}
	if err != nil || !f.posted {
		return "", err
	}
	if reason := f.reason(); len(f.Problems) == 0 {
		return f.Writer + beforeReason + reason, nil
	}
	return "", nil
}

// concludeConflict shows what has used the form's id. If the form was sent from two tabs at once,
// its address leads to the refund of the faster tab.
func (f *form) concludeConflict(v *pageRequest, refund *ballastv1.ReferenceRefund) error {
	if !f.posted {
		return f.conclude(v, refund.GetRefusal(), true)
	}
	http.Redirect(v.w, v.r, f.Target(), http.StatusSeeOther)
	return nil
}

// showRefunded leads to the reference's total and entries, with a receipt.
func showRefunded(v *pageRequest, refund *ballastv1.ReferenceRefund) error {
	field := "done"
	if refund.GetReplayed() {
		field = "done-before"
	}
	page, err := url.Parse(filter{account: refund.GetAccount(), Text: refund.GetReference()}.address())
	if err != nil {
		return err
	}
	page.RawQuery += fmt.Sprintf("&%s=%d", field, refund.GetSequence())
	page.Fragment = "" // the receipt is at the top
	http.Redirect(v.w, v.r, page.String(), http.StatusSeeOther)
	return nil
}

// refundNotBegun explains the errors that a repeat of the form would meet again.
func (f *form) refundNotBegun(err error) error {
	text := whyInvalid(err)
	if _, unknown := errors.AsType[*client.UnknownOutcomeError](err); unknown || text == "" {
		return err
	}
	return &noticeError{http.StatusUnprocessableEntity, notice{
		Title: "Nothing was done", Text: capitalized(text) + ".", Open: "Back to the customer", To: f.Back(),
	}}
}

// describeReferenceRefund writes a preview into the form.
func (f *form) describeReferenceRefund(preview *ballastv1.ReferenceRefund) {
	f.Facts = []fact{{Name: "Reference", Value: preview.GetReference()}}
	if preview.GetSequence() != 0 {
		f.Warnings = []warning{{Text: "This refund has begun, and was interrupted. This form finishes it, and refunds nothing twice."}}
	}
	if preview.GetRefusal() != nil || preview.GetAmount() == 0 {
		f.Obstacle = f.refundObstacle(preview)
		return
	}
	sum := f.text(preview.GetAmount())
	f.Facts = append(f.Facts, fact{Name: "Left to refund", Value: sum + " of " + plural(int(preview.GetCharges()), "charge")})
	f.Button = f.refundButton(preview.GetAmount(), preview.GetExpired())
	lost := &ballastv1.Result{Effect: &ballastv1.Effect{
		Expired: new(preview.GetExpired()), Changes: preview.GetChanges(), WriteOffCancelled: preview.WriteOffCancelled,
	}}
	f.Effects = append([]string{"What is left of each charge goes" + whereRefundsGo}, describeReturn(f.text, preview.GetScale(), lost)...)
	if preview.GetEstimated() {
		f.Effects = append(f.Effects, "What expires at once, and the money to return, are estimates for so long a run.")
	}
	if oldest := preview.GetOldestSequence(); oldest != 0 {
		f.Effects = append(f.Effects, fmt.Sprintf("Entries before #%d have expired. Charges among them are not refunded.", oldest))
	}
	f.Effects = append(f.Effects, "A refund cannot be undone.")
	if holds := int(preview.GetOpenHolds()); holds > 0 {
		f.Caution = fmt.Sprintf("Work with this reference is still running: %s for %s. What it charges later is not refunded.",
			plural(holds, "open hold"), f.text(preview.GetHeld()))
	}
}

// checkSeen asks for another confirmation if the charges differ from those that the user has seen.
// The sum alone cannot tell, because a run that was refunded and tried again may cost the same.
func (f *form) checkSeen(v *pageRequest, preview *ballastv1.ReferenceRefund) error {
	answer, err := v.client.ReferenceTotal(v.ctx, preview.GetAccount(), preview.GetReference(), nil, v.read()...)
	if err != nil {
		return err
	}
	refunded := answer.GetTotal().GetRefunded()
	if refunded != 0 {
		f.Facts = append(f.Facts, fact{Name: "Refunded before", Value: f.text(refunded)})
	}
	for field, units := range map[string]int64{"seen": preview.GetAmount(), "seen-refunded": refunded} {
		present := strconv.FormatInt(units, 10)
		if f.posted && f.Fields.Get(field) != present {
			f.Outdated = "Nothing was done, because the reference has had another charge or refund in the meantime. Check the new sum."
		}
		f.Fields.Set(field, present)
	}
	return nil
}

// refundObstacle says why a refund gives back nothing more, and what is left.
func (f *form) refundObstacle(refund *ballastv1.ReferenceRefund) string {
	result := refund.GetRefusal()
	switch {
	case result == nil && refund.GetNewerCharges() > 0:
		return "Nothing was left to refund when this form was sent. To refund the newer charges, search for the reference again."
	case result == nil:
		return "All charges with this reference have been refunded."
	case refund.GetLeftCharges() == 0:
		return "This customer has no charge with this reference."
	}
	text := f.refusalInWords(result)
	if result.GetCode() == ballastv1.ResultCode_RESULT_CODE_DAILY_LIMIT_EXCEEDED {
		text += " You can give " + f.text(result.GetAvailable()) + " more today."
	}
	if refund.GetAmount() != 0 {
		text += " The refund stopped after " + f.text(refund.GetAmount()) + "."
	}
	return text + " Left to refund: " + f.text(refund.GetLeft()) + " of " + plural(int(refund.GetLeftCharges()), "charge") + "."
}
