package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/quantity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// reader reads JSON into messages. It keeps amounts back until their ledger, and so their scale, is
// known.
type reader struct {
	amounts []waiting
	// codeNames are the names among the codes of a feed, which wait for their ledger too.
	codeNames []string
	// belongs says where an unknown field belongs, if anywhere; nil: nothing can be misplaced.
	belongs func(name string) string
	// terms is set for an allowance, caps or a top-up policy.
	terms *termsReader
	// unclear is the error about a duration that could mean months or minutes. Only a repeat
	// passes.
	unclear error
}

type waiting struct {
	to    protoreflect.Message
	field protoreflect.FieldDescriptor
	path  string
	text  string
}

// setAmounts parses the amounts that were kept back, at their ledger's scale.
func (r *reader) setAmounts(ledgerScale *uint32) error {
	for _, a := range r.amounts {
		if ledgerScale == nil {
			return invalid(a.path, "the request names no ledger or account, so the amount cannot be read")
		}
		scale, inCurrency := opinfo.ScaleOf(a.to, a.field)
		if !inCurrency {
			scale = *ledgerScale
		}
		units, err := amount.Parse(a.text, scale)
		switch {
		case errors.Is(err, amount.ErrTooManyDecimals) && inCurrency:
			return invalid(a.path, "%q has more decimal places than its currency, which counts in steps of %s: nothing is rounded",
				a.text, amount.Format(1, scale))
		case errors.Is(err, amount.ErrTooManyDecimals):
			return invalid(a.path, "%q has more decimal places than the ledger, which counts in steps of %s: nothing is rounded",
				a.text, amount.Format(1, scale))
		case errors.Is(err, amount.ErrRange):
			return invalid(a.path, "%q is too large: an amount is at most %s", a.text, amount.Format(math.MaxInt64, scale))
		case err != nil:
			return invalid(a.path, "%q is not a valid amount for this ledger: write digits and a point, such as \"%s\"",
				a.text, amount.Format(1_250_075, scale))
		}
		switch name := a.field.Name(); {
		case opinfo.OfField(a.field).Has(opinfo.Signed), units == 0 && r.terms.hasTarget():
		case opinfo.OfField(a.field).Has(opinfo.MayBeZero):
			if units < 0 {
				return invalid(a.path, "%q: expected 0 or more", a.text)
			}
		case units <= 0 && name == "amount":
			return invalid(a.path, "%q: expected more than 0", a.text)
		case units > 0 && name == "floor":
			return invalid(a.path, "%q: expected 0 or less", a.text)
		}
		a.to.Set(a.field, protoreflect.ValueOfInt64(units))
	}
	return r.terms.finish()
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// object reads a JSON object. Each property is set in the first target that accepts its name.
// Required fields must be there, and others get their defaults.
func (r *reader) object(data []byte, path string, into ...target) error {
	all, err := properties(data, path)
	if err != nil {
		return err
	}
	for _, m := range all {
		if err := r.property(m.name, m.value, path, into); err != nil {
			return err
		}
	}
	for _, t := range into {
		if err := t.complete(all, path); err != nil {
			return err
		}
	}
	return nil
}

// complete checks that the required fields were given, and sets the defaults of the others.
func (t target) complete(given []rawProperty, path string) error {
	for _, fd := range t.fields {
		required := opinfo.OfField(fd).Has(opinfo.Required)
		preset, hasDefault := opinfo.Default(fd)
		switch {
		case !required && !hasDefault, isGiven(given, string(fd.Name())):
		case required:
			return invalid(join(path, string(fd.Name())), "it is missing")
		case t.setsTerms(given):
			t.message.Set(fd, preset)
		}
	}
	return nil
}

func isGiven(given []rawProperty, name string) bool {
	return slices.ContainsFunc(given, func(p rawProperty) bool { return p.name == name && string(p.value) != "null" })
}

// setsTerms reports whether the message has terms to complete. It has none if it removes a setting,
// merges, or only ends an obstacle of top-ups.
func (t target) setsTerms(given []rawProperty) bool {
	has := func(name protoreflect.Name) bool {
		fd := t.message.Descriptor().Fields().ByName(name)
		return fd != nil && t.message.Has(fd)
	}
	policy, _ := t.message.Interface().(*ballastv1.SetTopUpPolicy)
	return !has("off") && !merges(t.message) && (!opinfo.EndsObstacle(policy) || isGiven(given, "threshold")) // amounts are set later
}

// target is a message and the fields that callers may set in it.
type target struct {
	message protoreflect.Message
	fields  []protoreflect.FieldDescriptor
}

// all returns a target that accepts every field of a message except some.
func all(m protoreflect.Message, but ...string) target {
	return target{m, fieldsOf(m.Descriptor(), but...)}
}

func fieldsOf(d protoreflect.MessageDescriptor, but ...string) (fields []protoreflect.FieldDescriptor) {
	for i := range d.Fields().Len() {
		if fd := d.Fields().Get(i); !slices.Contains(but, string(fd.Name())) {
			fields = append(fields, fd)
		}
	}
	return fields
}

func (r *reader) property(name string, value json.RawMessage, path string, into []target) error {
	for _, t := range into {
		for _, fd := range t.fields {
			if nameOf(fd) == name {
				field := givenField{t.message, fd, join(path, name), value}
				r.terms.note(field)
				return r.field(t.message, fd, value, field.path)
			}
		}
	}
	if r.terms != nil && r.terms.accepts(name, value, join(path, name), into[0].message) {
		return nil
	}
	var known []string
	for _, t := range into {
		for _, fd := range t.fields {
			known = append(known, nameOf(fd))
		}
	}
	if r.belongs != nil {
		if where := r.belongs(name); where != "" {
			return invalid(join(path, name), "%s", where)
		}
	}
	return invalid(join(path, name), "there is no such field; the fields are: %s", strings.Join(known, ", "))
}

// field sets a field. null is the same as a missing value, unless that would move everything: a
// program may send null because it failed to compute an amount.
func (r *reader) field(m protoreflect.Message, fd protoreflect.FieldDescriptor, value json.RawMessage, path string) error {
	if string(value) == "null" {
		if opinfo.OfField(fd).Has(opinfo.AllIfMissing) {
			return invalid(path, "found null: send an amount such as \"5.00\", or leave the field out to move all of it")
		}
		if fd.FullName() == "ballast.v1.RevokeGrant.refund" {
			return invalid(path, "found null: send the amount to refund, or leave the field out to refund the value of the credit")
		}
		return nil
	}
	if string(value) == `""` && fd.FullName() == "ballast.v1.Charge.hold" { // without a key, each retry would be booked
		return invalid(path, "it is empty: send the id of the job's hold, or leave the field out and send an Idempotency-Key")
	}
	if oneof := fd.ContainingOneof(); oneof != nil && m.WhichOneof(oneof) != nil {
		return invalid(path, "send either this or %s, not both", m.WhichOneof(oneof).Name())
	}
	if fd.IsMap() {
		return readLabels(m.Mutable(fd).Map(), value, path)
	}
	if fd.IsList() {
		var elements []json.RawMessage
		if json.Unmarshal(value, &elements) != nil {
			return invalid(path, "expected a list")
		}
		list := m.Mutable(fd).List()
		for i, element := range elements {
			at := fmt.Sprintf("%s[%d]", path, i)
			if fd.Message() != nil {
				element, at, err := withoutUse(fd, element, at)
				if err != nil {
					return err
				}
				if err := r.object(element, at, all(list.AppendMutable().Message())); err != nil {
					return err
				}
				continue
			}
			if name, isName := codeNameIn(element); isName && fd == watchedCodes {
				r.codeNames = append(r.codeNames, name)
				continue
			}
			if _, err := strconv.ParseUint(string(element), 10, 32); err == nil && fd.Name() == "only" { // a code's number
				element = strconv.AppendQuote(nil, string(element))
			}
			v, err := scalar(fd, element, at)
			if err != nil {
				return err
			}
			list.Append(v)
		}
		return nil
	}
	if fd.Message() != nil {
		return r.object(value, path, all(m.Mutable(fd).Message()))
	}
	if opinfo.OfField(fd).Class() == opinfo.Money {
		text, isText := unquote(value)
		if !isText {
			return invalid(path, "expected a decimal as text, such as \"5.00\", found %.40s: a JSON number may be "+
				"rounded in transit", value)
		}
		r.amounts = append(r.amounts, waiting{m, fd, path, text})
		return nil
	}
	if fd.Name() == "currency" {
		if code, _ := unquote(value); limits.IsCurrency(strings.ToUpper(code)) {
			m.Set(fd, protoreflect.ValueOfString(strings.ToUpper(code))) // its amount has that currency's decimals
			return nil
		}
	}
	if fd == codeField {
		return readCode(m, value, path)
	}
	v, err := scalar(fd, value, path)
	if err != nil {
		return err
	}
	if isLong(fd, path) {
		text, _ := unquote(value)
		if err := quantity.CheckNotMonths(text); err != nil {
			r.unclear = invalid(path, "%v", err)
		}
	}
	if isEndOfNewGrant(fd) && v.Int() == 0 { // on the wire, 0 means no end
		return invalid(path, "found %.40s: send an end in the future, or leave the field out for a grant that never ends", value)
	}
	if isEndOfPeriod(fd) && v.Int() == 0 {
		return invalid(path, "found %.40s, which is what an unset time looks like: send a later time, or leave it out", value)
	}
	m.Set(fd, v)
	return nil
}

// isLong reports whether a field is the life of a grant, or the window of a top-up's limit.
func isLong(fd protoreflect.FieldDescriptor, path string) bool {
	return fd.Name() == "expires_in" || strings.HasSuffix(path, "count_cap.window") || strings.HasSuffix(path, "sum_cap.window")
}

// isEndOfPeriod reports whether 0 in this field of a read would mean all time.
func isEndOfPeriod(fd protoreflect.FieldDescriptor) bool {
	isEnd := strings.HasPrefix(string(fd.Name()), "until") || fd.Name() == "expires_before"
	return isEnd && opinfo.OfField(fd).Class() == opinfo.Instant
}

func isEndOfNewGrant(fd protoreflect.FieldDescriptor) bool {
	return fd.ContainingMessage().Name() == "CreateGrant" && strings.HasPrefix(string(fd.Name()), "expires_")
}

// scalar parses a value that is not a list, a message or an amount. Numbers and booleans may be
// quoted, because in a URL they are text.
func scalar(fd protoreflect.FieldDescriptor, value json.RawMessage, path string) (v protoreflect.Value, err error) {
	text, quoted := unquote(value)
	if !quoted {
		text = string(value)
	}
	switch fd.Kind() {
	case protoreflect.StringKind:
		if !quoted {
			return v, invalid(path, "expected a text, found %.40s", value)
		}
		if hasHalfCharacter(value) && !isFreeText(fd) {
			return v, halfCharacter(path)
		}
		return protoreflect.ValueOfString(text), nil
	case protoreflect.BoolKind:
		if text != "true" && text != "false" {
			return v, invalid(path, "expected true or false, found %.40s", value)
		}
		return protoreflect.ValueOfBool(text == "true"), nil
	case protoreflect.EnumKind:
		name := enumPrefix(fd.Enum()) + strings.ToUpper(strings.ReplaceAll(text, "-", "_"))
		found := fd.Enum().Values().ByName(protoreflect.Name(name))
		if found == nil || found.Number() == 0 || strings.ToLower(text) != text {
			return v, invalid(path, "expected one of %s, found %.40s", strings.Join(enumTexts(fd.Enum()), ", "), value)
		}
		return protoreflect.ValueOfEnum(found.Number()), nil
	case protoreflect.Uint32Kind:
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return v, invalid(path, "expected a whole number from 0 to 4294967295, found %.40s", value)
		}
		return protoreflect.ValueOfUint32(uint32(n)), nil
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return v, invalid(path, "expected a whole number, 0 or more, found %.40s", value)
		}
		return protoreflect.ValueOfUint64(n), nil
	}
	return signed(fd, text, value, path)
}

// lostPlus reports whether text would be a time with a plus in place of its space.
func lostPlus(text string) bool {
	_, err := time.Parse(time.RFC3339Nano, strings.Replace(text, " ", "+", 1))
	return err == nil
}

func signed(fd protoreflect.FieldDescriptor, text string, value json.RawMessage, path string) (v protoreflect.Value, err error) {
	switch opinfo.OfField(fd).Class() {
	case opinfo.Instant:
		t, err := time.Parse(time.RFC3339Nano, text)
		if err != nil && lostPlus(text) {
			return v, invalid(path, "found %.40s: a URL reads the + before a time zone as a space, so write it as %%2B", value)
		}
		if err != nil || t.Year() < 1678 || t.Year() > 2261 {
			return v, invalid(path, "expected a time such as \"2026-01-31T12:00:00Z\", found %.40s", value)
		}
		return protoreflect.ValueOfInt64(t.UnixNano()), nil
	case opinfo.Duration:
		d, err := quantity.ParseDuration(text)
		if err != nil {
			return v, invalid(path, "expected a duration with its unit, such as \"15m\", \"36h\" or \"14d\", found %.40s. "+
				"The longest unit is the day", value)
		}
		return protoreflect.ValueOfInt64(int64(d)), nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return v, invalid(path, "expected a whole number, found %.40s", value)
	}
	return protoreflect.ValueOfInt64(n), nil
}
