package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/captext"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// Headers of changes. Other payment APIs use the first and the last as well. The last one marks an
// answer to a repeated request.
const (
	keyHeader      = "Idempotency-Key"
	attemptHeader  = "Idempotency-Attempt"
	replayedHeader = "Idempotent-Replayed"
)

// nextAttempt, in place of a number, makes another attempt if the last one was refused.
const nextAttempt = "next"

// change serves a route that submits operations.
func (c *call) change() (any, error) {
	body, err := c.body(c.route.maxBody)
	if err != nil {
		return nil, err
	}
	if err := c.readHeaders(); err != nil {
		return nil, err
	}
	if err := c.prepare(body); err != nil {
		return nil, err
	}
	c.w.Header().Set(keyHeader, c.key)
	results, err := c.submit()
	if err != nil {
		return nil, err
	}
	if results[0].GetReplayed() {
		c.w.Header().Set(replayedHeader, "true")
	}
	return c.outcome(results)
}

// readHeaders reads the key and the attempt of a change.
func (c *call) readHeaders() error {
	if err := checkHeaders(c.r.Header); err != nil {
		return err
	}
	if len(c.r.Header.Values(keyHeader)) > 1 {
		return invalid(keyHeader, "there are several of this header, expected one")
	}
	c.givenKey, c.givenAttempt = c.r.Header.Get(keyHeader), c.r.Header.Get(attemptHeader)
	return nil
}

// chooseKey finds the id of the change. If the request has no key, it makes one.
func (c *call) chooseKey() (err error) {
	if c.key = c.givenKey; c.key == "" {
		c.key = c.client.NewID()
	}
	c.key, err = c.storedID(c.key)
	return err
}

// prepare makes the operations of a change from its body, ready to be submitted.
func (c *call) prepare(body []byte) error {
	if err := c.chooseKey(); err != nil {
		return err
	}
	if err := c.route.readOperations(c, body); err != nil {
		return err
	}
	attempt := uint64(1)
	if text := c.givenAttempt; text != "" && text != nextAttempt {
		var err error
		if attempt, err = strconv.ParseUint(text, 10, 32); err != nil || attempt == 0 {
			return invalid(attemptHeader, "expected next, or a whole number from 1, found %.40q", text)
		}
	}
	issued, carried := client.IssuedAt(c.key)
	if !carried && !c.config.AnyKey() {
		// The time is part of what a repeat must have in common with the first request.
		return invalid(keyHeader, "expected a UUIDv7 before cluster version 2, found %.80q", c.key)
	}
	for _, op := range c.ops {
		op.Attempt, op.IssuedAt, op.RetryRefused = uint32(attempt), issued, c.givenAttempt == nextAttempt
	}
	return nil
}

// addOperation reads the next operation of the request.
func (c *call) addOperation(kind protoreflect.FieldDescriptor, body []byte, path string, input []protoreflect.FieldDescriptor) error {
	op := &ballastv1.Operation{Id: idOf(c.key, len(c.ops))}
	m := op.ProtoReflect()
	what := m.Mutable(kind).Message()
	r := reader{belongs: func(name string) string { return misplaced(name, c.route.named) }}
	if err := c.readPath(&r, what); err != nil {
		return err
	}
	if err := r.object(body, path, target{what, input}, target{m, details}); err != nil {
		return err
	}
	if err := c.unquoteIDs(what); err != nil {
		return err
	}
	scale, err := c.scaleOfOperation(op)
	if err != nil {
		return err
	}
	if err := c.checkOmittedCaps(op, body, path); err != nil {
		return err
	}
	c.ops, c.scalesOfOps = append(c.ops, op), append(c.scalesOfOps, scale)
	return r.setAmounts(scale)
}

// readGroup reads operations that take effect together or not at all.
func (c *call) readGroup(body []byte) error {
	all, err := properties(body, "")
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(all, func(m rawProperty) bool { return m.name != "operations" }); len(all) > 1 && i >= 0 {
		return outside(all[i], "", "credit", `move it into the operations that it is for, such as {"operations": [%s]}`)
	}
	var parts []json.RawMessage
	if len(all) != 1 || all[0].name != "operations" || json.Unmarshal(all[0].value, &parts) != nil {
		return invalid("operations", `expected {"operations": [{"debit": {"account": "alice", "amount": "5.00"}}, ...]}`)
	}
	if len(parts) == 0 || len(parts) > limits.Group {
		return invalid("operations", "%d, expected 1 to %d", len(parts), limits.Group)
	}
	for i, part := range parts {
		path := fmt.Sprintf("operations[%d]", i)
		kind, err := properties(part, path)
		if err != nil {
			return err
		}
		if len(kind) != 1 || !slices.Contains(groupKinds, kind[0].name) {
			return beside(path, kind)
		}
		field, body := kindNamed(kind[0].name), kind[0].value
		if err := c.addOperation(field, body, join(path, kind[0].name), fieldsOf(field.Message())); err != nil {
			return err
		}
	}
	c.ops = client.Group(c.ops...)
	return nil
}

// idOf returns the id of the operation at a place of a request. The first one has the key, and
// the others have no id of their own: see client.NameGroup.
func idOf(key string, place int) string {
	if place == 0 {
		return key
	}
	return opid.InGroup(key, place)
}

// submit submits the operations of the change.
func (c *call) submit() ([]*ballastv1.Result, error) {
	results, err := c.client.Submit(c.r.Context(), c.ops...)
	if said, is := errors.AsType[*client.StatusError](err); is && !c.route.isGroup() {
		said.Message = strings.TrimPrefix(said.Message, "operations[0].") // only a group has this list
	}
	return results, err
}

// outcome returns the answer to the change, or its refusal.
func (c *call) outcome(results []*ballastv1.Result) (any, error) {
	ops, scales := c.ops, c.scalesOfOps
	if !c.route.isGroup() {
		if results[0].GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED {
			return nil, c.refusal(ops[0], results[0], scales[0])
		}
		return applied(ops[0], results[0], scales[0]), nil
	}
	answers := make([]object, len(ops))
	for i, r := range results {
		switch r.GetCode() {
		case ballastv1.ResultCode_RESULT_CODE_APPLIED:
			answers[i] = applied(ops[i], r, scales[i])
		case ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED: // another result has the reason
		default:
			p := c.refusal(ops[i], r, scales[i])
			p.more = append(p.more, property{"field", fmt.Sprintf("operations[%d]", i)})
			return nil, p
		}
	}
	if answers[0] == nil { // no result has the reason any more
		return nil, c.refusal(ops[0], results[0], scales[0])
	}
	return object{{"operation", ops[0].GetId()}, {"replayed", results[0].GetReplayed()}, {"operations", answers}}, nil
}

// applied returns the answer for an operation that took effect.
func applied(op *ballastv1.Operation, r *ballastv1.Result, scale *uint32) object {
	const most = 9 // properties
	o := append(make(object, 0, most), object{
		{"operation", op.GetId()},
		{"result", "applied"},
		{"attempt", r.GetAttempt()},
		{"replayed", r.GetReplayed()},
		{"sequence", r.GetSequence()},
	}...)
	layout := opinfo.LayoutOf(op)
	if layout == opinfo.EmptyResult {
		return o
	}
	if moved := opinfo.Amount(op, r); moved != 0 || op.GetReverse() != nil { // a chargeback may have moved nothing
		o.addMoney("amount", moved, scale)
	}
	if posted, known := opinfo.Posted(op, r); known {
		o.addMoney("posted", posted, scale)
	}
	o.addMoney("available", r.GetAvailable(), scale)
	if r.Restricted != nil {
		o.addMoney("restricted", r.GetRestricted(), scale)
	}
	if layout == opinfo.TransferResult {
		o.addMoney("credit_posted", r.GetCreditPosted(), scale)
	}
	return o
}

// passes are temporary reasons for a refusal: a new attempt may succeed later.
var passes = map[ballastv1.ResultCode]bool{
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ACCOUNT: true, ballastv1.ResultCode_RESULT_CODE_UNKNOWN_LEDGER: true,
	ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN: true, ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS: true,
	ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED: true, ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED: true,
	ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED: true, ballastv1.ResultCode_RESULT_CODE_NOT_EMPTY: true,
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_OPEN: true, ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS: true,
	ballastv1.ResultCode_RESULT_CODE_HAS_CHILDREN: true, ballastv1.ResultCode_RESULT_CODE_TOO_MANY_ALLOWANCES: true,
	ballastv1.ResultCode_RESULT_CODE_TOO_EARLY: true, ballastv1.ResultCode_RESULT_CODE_TOP_UP_LEASED: true,
}

// leavesGrantsOut reports whether op is a transfer that may spend only the plain balance.
func leavesGrantsOut(op *ballastv1.Operation) bool {
	if upTo := op.GetTransferUpTo(); upTo != nil {
		return upTo.GetCreditAccount() != "" && !upTo.GetSpendGrants()
	}
	return op.GetTransfer() != nil && !op.GetTransfer().GetSpendGrants()
}

// advice explains the refusals whose names do not say what to do.
var advice = map[ballastv1.ResultCode]string{
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_HOLD:      " Add overrun to capture more than was held.",
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_ENTRY:     " Only that much of the entry is left to refund. An overrun has a second entry.",
	ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED:  " If a part of the entry is left, add in_parts to refund it.",
	ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED:       " The grant has ended, or the end that you sent is not in the future.",
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS:   " One of the account's grants must first be spent, expire or be revoked.",
	ballastv1.ResultCode_RESULT_CODE_SPENDS_GRANTS:     " The hold is paid from grants. Add spend_grants to move them to another account.",
	ballastv1.ResultCode_RESULT_CODE_HAS_PARENT:        " An account with a parent has no money of its own. Use its root.",
	ballastv1.ResultCode_RESULT_CODE_NOT_EMPTY:         " Move its balance elsewhere, end its holds, and revoke its grants first.",
	ballastv1.ResultCode_RESULT_CODE_HAS_CHILDREN:      " Close the accounts below it first.",
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LEVELS:   " There are at most four levels. Choose a parent that is higher up.",
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_GRANT:     " Only that much is left of the grant.",
	ballastv1.ResultCode_RESULT_CODE_NOT_A_PAYMENT:     " Only a credit, a paid grant or a top-up can be charged back.",
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_PAYMENT:   " That much is not left of the payment. Leave out amount to charge back the rest.",
	ballastv1.ResultCode_RESULT_CODE_CURRENCY_MISMATCH: " Send the payment's currency, and an amount that the ledger can hold exactly.",
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_CAP:       " Send the period of one of the account's calendar caps, and all its codes as only.",
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_CAPS:     " An account has at most 8 caps in all its lists. Remove one first.",
	ballastv1.ResultCode_RESULT_CODE_PRICE_NEEDED:      " The allowance has a price. Send what the whole period costs as price.",

	ballastv1.ResultCode_RESULT_CODE_RESTRICTED_CREDIT: " The hold is paid from credit for its code. Capture it with that code or none, " +
		"and not to another account.",
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_ALLOWANCES: " End one of the account's 8 allowances, and wait for the end of its period.",
}

// adviceFor explains a refusal, also where its code means something else for this kind of
// operation.
func adviceFor(op *ballastv1.Operation, code ballastv1.ResultCode) string {
	lacksFunds, policy := code == ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS, op.GetSetTopUpPolicy() != nil
	switch {
	case lacksFunds && leavesGrantsOut(op):
		return " If the account has grants, they pay for a transfer only with spend_grants."
	case lacksFunds && op.GetPayout() != nil:
		return " Grants, held money and the overdraft cannot be paid out."
	case op.GetChargeback() != nil && code == ballastv1.ResultCode_RESULT_CODE_UNKNOWN_GRANT:
		return " The grant ended so long ago that it is forgotten, and with it how much had expired. To charge it back as if all was " +
			"spent, send the sequence of its entry and the amount, with a new key. The account's statement has that entry."
	case lacksFunds && op.GetSetLimits() != nil:
		return " The limits must cover what the account owes and holds. Grants do not count for that, because they can end."
	case op.GetSetAllowance() != nil && code == ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED:
		return " The allowance would grant nothing: times counts from the first period of its schedule. Send more times, or a new from."
	case code == ballastv1.ResultCode_RESULT_CODE_OVERFLOW && (policy || op.GetSetAllowance() != nil || op.GetCreateGrant() != nil):
		return " So much could use up the 64 bits of the ledger's own account. Send a smaller amount."
	case policy && code == ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED:
		return " This policy could never open a top-up. Charge less, or raise the account's ceiling."
	case policy && code == ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED:
		return " This policy could never open a top-up. Raise sum_cap to at least the smallest charge."
	case policy && code == ballastv1.ResultCode_RESULT_CODE_UNKNOWN_TOP_UP:
		return " The account has no top-up policy to resume."
	}
	return advice[code]
}

// refusal returns the answer for an operation that was refused.
func (c *call) refusal(op *ballastv1.Operation, r *ballastv1.Result, scale *uint32) *problem {
	code := enumText(r.Code.Descriptor(), r.Code.Number())
	p := &problem{status: refusalStatus(r.GetCode()), code: code, detail: "Refused: " + strings.ReplaceAll(code, "_", " ")}
	attempt := max(r.GetAttempt(), 1)
	p.more = object{{"operation", op.GetId()}, {"attempt", attempt}}
	if r.GetAccount() != "" {
		p.detail += fmt.Sprintf(", account %q", r.GetAccount())
		p.more = append(p.more, property{"account", r.GetAccount()})
	}
	if r.GetAsked() != 0 && scale != nil {
		room := "available " + amount.Format(r.GetAvailable(), *scale)
		if r.GetCode() == ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED { // it is the distance to the bound, not a balance
			room = "the most that would pass is " + amount.Format(max(r.GetAvailable(), 0), *scale)
		}
		p.detail += fmt.Sprintf(", asked %s, %s", amount.Format(r.GetAsked(), *scale), room)
		p.more.addMoney("asked", r.GetAsked(), scale)
		p.more.addMoney("available", r.GetAvailable(), scale)
	}
	if limit := r.GetCap(); limit != nil && scale != nil {
		p.detail += ": " + captext.Refusal(limit, amount.Format(limit.GetLimit(), *scale))
		p.more = append(p.more, property{"cap", (&writer{}).message(limit.ProtoReflect(), scale)})
	}
	if r.NextAllowanceAt != nil {
		at := time.Unix(0, r.GetNextAllowanceAt()).UTC().Format(time.RFC3339Nano)
		p.detail += ": the next allowance comes at " + at
		p.more = append(p.more, property{"next_allowance_at", at})
	}
	p.detail += "." + adviceFor(op, r.GetCode())
	switch {
	case r.GetCode() == ballastv1.ResultCode_RESULT_CODE_CONFLICT:
		p.detail = "This Idempotency-Key was used for another operation" + c.usedFor(op.GetId()) +
			". A retry needs the same body, reference and event_time included. Another operation needs another key."
		p.more = append(p.more, c.config.ask(op.GetId()))
	case r.GetCode() == ballastv1.ResultCode_RESULT_CODE_TOO_OLD:
		p.detail += " This request did nothing. Before you use another key, ask about this one: " +
			"if the answer has history_begins, an earlier request may have taken effect before that time."
		p.more = append(p.more, c.config.ask(op.GetId()))
	case c.givenKey != "" && passes[r.GetCode()]:
		p.detail += fmt.Sprintf(" This answer is final for this attempt. To try again, repeat the request with %s: %d.", attemptHeader, attempt+1)
	}
	return p
}

// usedFor says what took effect under an id, if anything did that the caller may see.
func (c *call) usedFor(id string) string {
	known, _ := c.client.Operation(c.r.Context(), id) // the conflict is the answer anyway
	e := known.GetEntry()
	if e == nil {
		return ""
	}
	what := activity.KindInWords(e)
	if e.GetAmount() != 0 {
		what += " of " + amount.Format(e.GetAmount(), e.GetScale())
	}
	return fmt.Sprintf(": %s, account %q, entry %d", what, activity.AccountOf(e), e.GetSequence())
}
