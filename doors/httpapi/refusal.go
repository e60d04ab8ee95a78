package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/refusal"
)

var statusOfFault = map[opinfo.Fault]int{
	opinfo.BreaksRule: http.StatusUnprocessableEntity,
	opinfo.Malformed:  http.StatusBadRequest,
	opinfo.Missing:    http.StatusNotFound,
	opinfo.Exists:     http.StatusConflict,
	opinfo.Clashes:    http.StatusConflict,
}

// spellings returns the names that HTTP writes differently from the wire, in lower case and without
// underscores.
var spellings = sync.OnceValue(func() map[string]string {
	names := map[string]string{"id": keyHeader}
	for _, r := range routes() {
		names[strings.ToLower(r.name)] = r.method + " " + r.path
	}
	return names
})

// spell prefers the refused operation's own field to a route of the same name, such as refund.
func spell(r *refusal.Refused, name string) string {
	if _, field := opinfo.FieldOf(r.Op, name); field != nil {
		return name
	}
	if word, differs := spellings()[strings.ReplaceAll(name, "_", "")]; differs {
		return word
	}
	return name
}

// detailsTimeout limits the reads for a refusal's details. They are stale, so that a refusal needs
// no second round of the cluster.
const detailsTimeout = time.Second

// refusal returns the answer for an operation that was refused.
func (c *call) refusal(op *ballastv1.Operation, r *ballastv1.Result, scale *uint32) *problem {
	refused := refusal.Refused{Op: op, Result: r, Spell: spell}
	if scale != nil {
		refused.Scale = *scale
	}
	isRepeat, _ := refused.LookUpRepeat(c.r.Context(), c.client) // the conflict is the answer anyway
	ctx, cancel := context.WithTimeout(c.r.Context(), detailsTimeout)
	defer cancel()
	cause := refused.Cause(ctx, c.client, client.Stale())
	why := refused.Explain()
	verdict := "Refused: "
	if c.route.isPreview() {
		verdict = "Would be refused: "
	}
	p := &problem{statusOfFault[why.Fault], opinfo.CodeName(r.GetCode()), verdict + cause, refusalFields(op, r, scale)}
	if scale == nil && why.ComparesAmounts() {
		p.detail += " (minor units)"
	}
	if why.OfID && why.Fault != opinfo.Malformed {
		if !isRepeat {
			p.detail += c.usedFor(op.GetId())
		}
		p.more = append(p.more, askField(op.GetId()))
	}
	p.detail += "."
	if why.Remedy != "" {
		p.detail += " " + why.Remedy + "."
	}
	isRecorded := c.givenKey != "" && (r.GetReplayed() || !c.route.isPreview())
	if why.Transient() && isRecorded {
		p.detail += fmt.Sprintf(" This answer is final for this attempt. Once %s, repeat the request with %s: %d.",
			why.Once, attemptHeader, max(r.GetAttempt(), 1)+1)
	} else if why.Transient() {
		p.detail += " Once " + why.Once + ", repeat the request."
	} else if isRecorded && needsNewKey(op, why) {
		p.detail += " A corrected request needs a new id, because this answer is final for its " + keyHeader + "."
	}
	return p
}

// needsNewKey reports whether following a remedy under the same key would fail, and the remedy does
// not say so. A hold's corrected charge passes under the same id.
func needsNewKey(op *ballastv1.Operation, why opinfo.Refusal) bool {
	return why.Remedy != "" && !why.OfID && op.GetCharge().GetHold() == "" && !strings.Contains(why.Remedy, keyHeader)
}

// refusalFields returns what programs read of a refusal.
func refusalFields(op *ballastv1.Operation, r *ballastv1.Result, scale *uint32) object {
	o := object{{"operation", op.GetId()}, {"attempt", max(r.GetAttempt(), 1)}, {"page", opinfo.RefusalPage(opinfo.CodeName(r.GetCode()))}}
	if r.GetAccount() != "" {
		o = append(o, property{"account", r.GetAccount()})
	}
	if r.GetAsked() != 0 && scale != nil {
		o.addMoney("asked", r.GetAsked(), scale)
		o.addMoney("available", r.GetAvailable(), scale)
	}
	if limit := r.GetCap(); limit != nil && scale != nil {
		o = append(o, property{"cap", (&writer{}).message(limit.ProtoReflect(), scale)})
	}
	if r.NextAllowanceAt != nil {
		o = append(o, property{"next_allowance_at", time.Unix(0, r.GetNextAllowanceAt()).UTC().Format(time.RFC3339Nano)})
	}
	if r.GetTopUpOpen() {
		o = append(o, property{"top_up_open", true})
	}
	return o
}

// usedFor says what took effect under an id, if anything did that the caller may see.
func (c *call) usedFor(id string) string {
	known, _ := c.client.Operation(c.r.Context(), id) // the conflict is the answer anyway
	e := known.GetEntry()
	if e == nil {
		return ""
	}
	what := activity.KindInWords(e)
	if activity.BeginsCharge(e) { // a retry needs the cost, of which the entry's amount may be only a part
		what = fmt.Sprintf("charge of %s (%s uncharged)", amount.Format(activity.CostOf(e), e.GetScale()), activity.ShortfallOf(e).Uncharged)
	} else if e.GetAmount() != 0 {
		what += " of " + amount.Format(e.GetAmount(), e.GetScale())
	}
	return fmt.Sprintf(": %s, account %q, entry %d", what, activity.AccountOf(e), e.GetSequence())
}
