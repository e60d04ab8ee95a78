package httpapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"uuid"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/issuetime"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Headers of changes. Other payment APIs use the first and the last as well. The last one marks an
// answer to a repeated request.
const (
	keyHeader      = "Idempotency-Key"
	attemptHeader  = "Idempotency-Attempt"
	replayedHeader = "Idempotent-Replayed"
)

const keyAdvice = "send a text that names this change and is the same in every retry, such as " + keyHeader + ": invoice-17"

// missingKey is the answer to a request without a key whose retry would take effect again.
func missingKey() error {
	return invalid(keyHeader, "this header is missing, so nothing was done, because a retry would take effect again: "+keyAdvice)
}

// nextAttempt, in place of a number, makes another attempt if the last one was refused.
const nextAttempt = "next"

// change serves a route that submits operations.
func (c *call) change() (any, error) {
	if err := c.readChange(); err != nil {
		return nil, err
	}
	results, err := c.submit()
	if c.replaceOwnKey(results, err) {
		results, err = c.submit()
	}
	c.w.Header().Set(keyHeader, c.key)
	if err != nil {
		return nil, err
	}
	return c.answerChange(results)
}

// readChange makes the operations of a request from its headers and its body.
func (c *call) readChange() error {
	body, err := c.body(c.route.maxBody)
	if err != nil {
		return err
	}
	if err := c.readHeaders(); err != nil {
		return err
	}
	return c.prepare(body)
}

// answerChange returns the outcome of a request, and sets the header that marks a repeat.
func (c *call) answerChange(results []*ballastv1.Result) (any, error) {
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
		return invalid(keyHeader, "this header was sent several times, expected one")
	}
	c.givenKey, c.givenAttempt = c.r.Header.Get(keyHeader), c.r.Header.Get(attemptHeader)
	if len(c.r.Header.Values(keyHeader)) == 1 && (c.givenKey == "" || c.givenKey == `""`) {
		return invalid(keyHeader, "it is empty, so nothing was done: "+keyAdvice)
	}
	return checkUTF8(keyHeader, c.givenKey)
}

// chooseKey finds the id of the change. If the request has no key, it makes one.
func (c *call) chooseKey() (err error) {
	if c.key = c.givenKey; c.key == "" {
		c.key = c.client.NewID()
	}
	c.key, err = c.storedID(c.key)
	return err
}

// replaceOwnKey reports whether it has given the change a new key, which carries no time. It does
// so if the door made the key, and the cluster refused the time in it: see package issuetime.
func (c *call) replaceOwnKey(results []*ballastv1.Result, err error) bool {
	if c.givenKey != "" || !issuetime.Refused(results, err) {
		return false
	}
	c.key = uuid.New().String()
	for i, op := range c.ops {
		op.Id, op.IssuedAt = idOf(c.key, i), 0
	}
	return true
}

// prepare makes the operations of a change from its body, ready to be submitted.
func (c *call) prepare(body []byte) error {
	if err := c.chooseKey(); err != nil {
		return err
	}
	if err := c.route.readOperations(c, body); err != nil {
		return err
	}
	if len(c.ops) == 1 && c.ops[0].GetCharge().GetHold() != "" {
		c.key = c.ops[0].GetId()
		c.givenKey = c.key
	}
	if c.givenKey == "" && !c.route.isPreview() && slices.ContainsFunc(c.ops, opinfo.NeedsID) {
		return missingKey()
	}
	attempt := uint64(1)
	if text := c.givenAttempt; text != "" && text != nextAttempt {
		var err error
		if attempt, err = strconv.ParseUint(text, 10, 32); err != nil || attempt == 0 {
			return invalid(attemptHeader, "expected the word next or a whole number of at least 1, found %.40q", text)
		}
	}
	issued, _ := client.IssuedAt(c.key)
	if len(c.ops) == 1 {
		issued = 0 // the client reads the time from the id, and may renew that time for a charge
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
	r := reader{belongs: func(name string) string { return misplaced(name, c.route.named) }, terms: newTermsReader(what)}
	if err := c.readPath(&r, what); err != nil {
		return err
	}
	if err := r.object(body, path, target{what, input}, target{m, details}); err != nil {
		return err
	}
	if err := c.unquoteIDs(what); err != nil {
		return err
	}
	opinfo.DeriveID(op)
	if r.unclear != nil {
		if known, err := c.client.Operation(c.r.Context(), op.GetId()); known.GetEntry() == nil {
			return cmp.Or(err, r.unclear)
		}
	}
	scale, err := c.scaleOfOperation(op)
	if err != nil {
		return err
	}
	if err := c.checkOmittedCaps(op, body, path); err != nil {
		return err
	}
	c.ops, c.scalesOfOps = append(c.ops, op), append(c.scalesOfOps, scale)
	return c.setAmountsInCurrency(&r, op, scale)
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
		return invalid("operations", "the list has %d operations, expected 1 to %d", len(parts), limits.Group)
	}
	for i, part := range parts {
		path := fmt.Sprintf("operations[%d]", i)
		kind, err := properties(part, path)
		if err != nil {
			return err
		}
		if len(kind) != 1 || !slices.Contains(groupKinds(), kind[0].name) {
			return beside(path, kind)
		}
		field, body := kindNamed(kind[0].name), kind[0].value
		if err := c.addOperation(field, body, join(path, kind[0].name), fieldsOfKind(field)); err != nil {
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
	results, err := issuetime.Submit(c.r.Context(), c.client, c.ops...)
	if said, is := errors.AsType[*client.StatusError](err); is && !c.route.isGroup() {
		said.Message = strings.TrimPrefix(said.Message, "operations[0].") // only a group has this list
	}
	return results, c.inDecimals(err)
}

// inDecimals gives the amounts in an error about the operations as the caller has written them.
func (c *call) inDecimals(err error) error {
	if err == nil {
		return nil
	}
	scales := make([]uint32, len(c.scalesOfOps))
	for i, scale := range c.scalesOfOps {
		if scale != nil { // an operation without a scale has no amounts
			scales[i] = *scale
		}
	}
	return client.InDecimals(err, scales...)
}

// outcome returns the answer to the change, or its refusal.
func (c *call) outcome(results []*ballastv1.Result) (any, error) {
	ops, scales := c.ops, c.scalesOfOps
	if !c.route.isGroup() {
		if !opinfo.Applied(results[0]) {
			return nil, c.refusal(ops[0], results[0], scales[0])
		}
		return c.withHoldState(applied(ops[0], results[0], scales[0]), ops[0], results[0])
	}
	answers := make([]object, len(ops))
	for i, r := range results {
		switch {
		case opinfo.Applied(r):
			var err error
			if answers[i], err = c.withHoldState(applied(ops[i], r, scales[i]), ops[i], r); err != nil {
				return nil, err
			}
		case opinfo.RefusedWithGroup(r): // another result has the reason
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

// withHoldState adds the hold's present state to the answer to a repeated hold. Otherwise the
// caller would start work for a hold that has ended.
func (c *call) withHoldState(answer object, op *ballastv1.Operation, r *ballastv1.Result) (object, error) {
	if op.GetHold() == nil || !r.GetReplayed() {
		return answer, nil
	}
	hold, err := c.client.GetHold(c.r.Context(), op.GetId())
	switch {
	case errors.Is(err, client.ErrUnknownHold): // an open hold is never forgotten
		return append(answer, property{"state", "ended"}), nil
	case errors.Is(err, client.ErrPanic):
		return nil, &client.UnknownOutcomeError{IDs: []string{c.key}, Cause: client.ErrPanic}
	case err != nil:
		return nil, &client.UnknownOutcomeError{IDs: []string{c.key}, Cause: errors.New(err.Error())} // never "not done"
	}
	return append(answer, property{"state", strings.ToLower(strings.TrimPrefix(hold.GetState().String(), "HOLD_STATE_"))}), nil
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
	isCharge := op.GetCharge() != nil
	if moved := opinfo.Amount(op, r); moved != 0 || isCharge || op.GetReverse() != nil { // a chargeback may have moved nothing
		o.addMoney("amount", moved, scale)
	}
	if isCharge {
		o.addMoney("uncharged", r.GetUncharged(), scale)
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
	if effect := r.GetEffect(); effect != nil {
		o = append(o, property{"effect", new(writer).message(effect.ProtoReflect(), scale)})
	}
	return o
}
