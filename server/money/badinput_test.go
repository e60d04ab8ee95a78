package money

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// Invalid values for each kind of text and number.
var (
	badText     = []any{"a\x00b", "a\nb", "a\x7fb", "a\u0085b", "a\xffb", "\xed\xa0\x80"} // control characters; not UTF-8
	badID       = append([]any{"", strings.Repeat("x", format.MaxIDLen+1), strings.Repeat("é", format.MaxIDLen/2+1)}, badText...)
	badAccount  = append([]any{"", strings.Repeat("x", format.MaxAccountLen+1), "@usd/credits"}, badText...)
	badLedger   = append([]any{"", strings.Repeat("x", format.MaxLedgerLen+1), "USD", "a b", "é"}, badText...)
	badAmount   = []any{int64(0), int64(-1), int64(math.MinInt64)}
	badPart     = []any{int64(-1), int64(math.MinInt64)} // 0: all of it
	badTimeout  = []any{int64(0), int64(-1), int64(math.MinInt64), format.MaxHoldTimeout + 1, int64(math.MaxInt64)}
	badWindow   = []any{int64(0), int64(-1), format.MinCapWindow - 1, format.MaxCapWindow + 1, int64(math.MaxInt64)}
	BadLease    = []any{int64(0), int64(-1), format.MinLease - 1, format.MaxLease + 1, int64(math.MaxInt64)}
	badLifetime = []any{int64(-1), int64(math.MinInt64), format.MaxGrantLifetime + int64(time.Second)}
	badPercent  = []any{uint32(101), uint32(256), uint32(math.MaxUint32)}
	badFrom     = []any{"tomorrow", "2027-02-30", "31.1.2027", "1999-12-31", "2100-01-01", "9999-01-01", "2027-01-01T00:00:00.5Z"}
	badZone     = append([]any{"Berlin", "Local", "europe/berlin", "Europe//Berlin", "../etc/passwd", "+01:00"}, badText...)
	badCurrency = append([]any{"US", "USDT", "$", "ABC"}, badText...)
	badOnly     = []any{[]string{""}, []string{"0"}, []string{"7", "No Name"}, strings.Fields("1 2 3 4 5 6 7 8 9")}
	badAlerts   = []any{[]uint32{101}, []uint32{256 + 50}, []uint32{0, 50}, []uint32{1, 2, 3, 4, 5}}
	badLabels   = []any{
		map[string]string{"": "x"},
		map[string]string{"Plan": "x"},
		map[string]string{"1st": "x"},
		map[string]string{"a=b": "x"},
		map[string]string{strings.Repeat("k", 33): "x"},
		map[string]string{"k": ""},
		map[string]string{"k": strings.Repeat("é", 101)},
		map[string]string{"k": "a\nb"},
		map[string]string{"k": "a\xffb"},
		manyLabels(format.MaxLabels + 1),
	}
	// Anything: every value of the field's type is valid.
	Anything []any
)

func manyLabels(n int) map[string]string {
	labels := map[string]string{}
	for i := range n {
		labels[fmt.Sprint("k", i)] = "x"
	}
	return labels
}

// optional removes the empty value from bad, because the field may be empty.
func optional(bad []any) []any {
	return slices.DeleteFunc(slices.Clone(bad), func(v any) bool { return v == "" })
}

// badFields has the values that must be refused, for each field of an operation and of its kinds. A
// missing or unknown field fails the test, so a new field needs a row.
var badFields = map[string][]any{
	"Operation.id":         badID,
	"Operation.attempt":    Anything,
	"Operation.issued_at":  {int64(0), int64(-1), int64(math.MinInt64), int64(math.MaxInt64)},
	"Operation.event_time": Anything,
	"Operation.code":       Anything,
	"Operation.code_name":  {"101", "4o", "a b", "a\n", strings.Repeat("a", 65)},
	"Operation.reference":  optional(append([]any{strings.Repeat("x", format.MaxReferenceLen+1)}, badText...)),
	"Operation.linked":     {true}, // the group does not end
	"Operation.if_version": Anything, "Operation.retry_refused": Anything, "Operation.optimistic": Anything,

	"Credit.account": badAccount, "Credit.amount": badAmount,
	"Debit.account": badAccount, "Debit.amount": badAmount,
	"Transfer.debit_account":  append([]any{"credit-account"}, badAccount...),
	"Transfer.credit_account": append([]any{"debit-account"}, badAccount...),
	"Transfer.amount":         badAmount,
	"CreateLedger.name":       badLedger,
	"CreateLedger.asset":      append([]any{"", strings.Repeat("X", 17), "€"}, badText...),
	"CreateLedger.scale":      {uint32(format.MaxScale + 1), uint32(256), uint32(math.MaxUint32)},
	"CreateAccount.account":   badAccount, "CreateAccount.ledger": badLedger,
	"CreateAccount.floor": {int64(1), int64(math.MaxInt64)}, "CreateAccount.ceiling": {int64(-1), int64(math.MinInt64)},
	"SetLimits.account": badAccount, "SetLimits.floor": {int64(1), int64(math.MaxInt64)},
	"SetLimits.ceiling": {int64(-1), int64(math.MinInt64)}, "SetLimits.no_ceiling": {true}, // together with one
	"SetFrozen.account": badAccount, "SetFrozen.frozen": {false}, "SetFrozen.credits_too": Anything, // thawing, credits too
	"SetFrozen.suspended":  {true}, // together with credits_too
	"CloseAccount.account": badAccount,
	"SetVelocity.account":  badAccount, "VelocityCap.window": badWindow, "VelocityCap.limit": badPart,
	"TransferUpTo.debit_account":  append([]any{"credit-account"}, badAccount...),
	"TransferUpTo.credit_account": optional(append([]any{"debit-account"}, badAccount...)),
	"TransferUpTo.amount":         badAmount,
	"Reverse.sequence":            {uint64(0)}, "Reverse.amount": badPart,
	"BoundedChange.account": badAccount, "BoundedChange.amount": {int64(0), int64(math.MinInt64)}, "BoundedChange.bound": badPart,
	"BoundedChange.partial": Anything,
	"Hold.account":          badAccount, "Hold.amount": badAmount, "Hold.timeout": badTimeout, "Hold.in_parts": Anything,
	"Charge.account": badAccount, "Charge.amount": badPart, "Charge.hold": optional(badID), "Charge.leave_uncharged": badPart,
	"CaptureHold.hold": badID, "CaptureHold.amount": badPart, "CaptureHold.credit_account": optional(badAccount), "CaptureHold.last": Anything,
	"SetTopUpPolicy.account": badAccount, "SetTopUpPolicy.source_account": append(
		[]any{"account", "@usd/debits", strings.Repeat("x", format.MaxAccountLen+1)}, badText...),
	// together with others, unless they are those of a read
	"SetTopUpPolicy.off": {true},
	// together with an amount
	"WriteOff.account": badAccount, "WriteOff.amount": badAmount, "WriteOff.all": {true},
	"SetTopUpPolicy.threshold": badAmount, "SetTopUpPolicy.amount": badAmount, "SetTopUpPolicy.target": {int64(1), int64(-1)},
	"SetTopUpPolicy.back_off":          {int64(0), int64(-1), format.MinBackOff - 1, format.MaxBackOff + 1, int64(math.MaxInt64)},
	"SetTopUpPolicy.key_lifetime":      {int64(0), int64(-1), format.MinKeyLifetime - 1, format.MaxKeyLifetime + 1, int64(math.MaxInt64)},
	"SetTopUpPolicy.payment_reference": optional(append([]any{strings.Repeat("x", format.MaxPaymentLen+1)}, badText...)),
	"SetTopUpPolicy.round_to":          {int64(-1), int64(math.MinInt64), int64(2), int64(6), int64(math.MaxInt64)}, // of an amount of 5
	"TopUpCount.window":                badWindow, "TopUpCount.limit": badAmount,
	"SetLowBalance.account": badAccount, "SetLowBalance.threshold": badPart,
	"LeaseTopUp.top_up": badID, "LeaseTopUp.timeout": BadLease,
	"SettleTopUp.top_up": badID, "SettleTopUp.outcome": {
		protoreflect.EnumNumber(0), protoreflect.EnumNumber(4), protoreflect.EnumNumber(99), protoreflect.EnumNumber(-1),
	},
	"SettleTopUp.lease": Anything, "SettleTopUp.final": Anything, "SettleTopUp.reason": {strings.Repeat("x", 65), "a\nb"},
	"VoidHold.hold":   badID,
	"ExtendHold.hold": badID, "ExtendHold.timeout": badTimeout,

	"Debit.overrun": Anything, "CaptureHold.overrun": Anything, "Reverse.in_parts": Anything,
	"CreateGrant.opening_balance": Anything, "Credit.opening_balance": Anything, "Debit.opening_balance": Anything,
	"Reverse.made_by": Anything, "Chargeback.made_by": {"beside a payment's id"},
	"Transfer.spend_grants": Anything, "TransferUpTo.spend_grants": Anything, "CaptureHold.spend_grants": Anything,
	"SetLowBalance.ignore_holds": Anything, "SetTopUpPolicy.ignore_holds": Anything, "SetTopUpPolicy.resume": Anything,
	"SetTopUpPolicy.retry_card": Anything, "SetTopUpPolicy.collect_debt": Anything,
	"SetTopUpPolicy.price":    {int64(0), int64(-1), int64(4)},        // together with a source
	"SetTopUpPolicy.currency": {"USD"}, "LeaseTopUp.priced": Anything, // a currency needs a price
	"TopUpOffer.amount": Anything, "TopUpOffer.price": Anything, "TopUpOffer.currency": Anything, // they are only compared
	"SetTopUpPolicy.expires_in": append([]any{int64(1)}, badLifetime...),
	"CreateAccount.debt_limit":  badPart, "SetLimits.debt_limit": badPart, "CreateAccount.parent": optional(badAccount),
	"CreateGrant.account": badAccount, "CreateGrant.amount": badAmount, "CreateGrant.expires_in": badLifetime,
	"CreateGrant.expires_at": badPart, "CreateGrant.priority": badPercent, "CreateGrant.free": Anything,
	"ExtendGrant.grant": badID, "ExtendGrant.expires_in": append([]any{int64(0)}, badLifetime...),
	"ExtendGrant.expires_at": {int64(1)}, // together with expires_in
	"RevokeGrant.grant":      badID,
	"SetAllowance.account":   badAccount, "SetAllowance.off": {true}, "SetAllowance.amount": badAmount,
	"SetAllowance.every": {"", "monthly", "59m", "401d", "-2h"}, "SetAllowance.from": badFrom, "SetAllowance.timezone": badZone,
	"SetAllowance.rollover": badPart, "SetAllowance.times": Anything, "SetAllowance.priority": badPercent,
	"SetAllowance.free": Anything, "SetAllowance.now": Anything,
	"CalendarCap.period": {"", "24h", "Day"}, "CalendarCap.limit": badPart, "CalendarCap.timezone": badZone, "CalendarCap.from": badFrom,
	"CalendarCap.alert_percent": badPercent,

	"Credit.already_booked": Anything, "CalendarCap.already_used": badPart, "VelocityCap.already_used": badPart,

	"Hold.no_grants": Anything, "RevokeGrant.amount": badAmount, "RevokeGrant.refund": badPart, "RevokeGrant.currency": badCurrency,
	"CreateGrant.price": badAmount, "CreateGrant.currency": badCurrency, "SetAllowance.price": badPart, "SetAllowance.currency": badCurrency,
	"Payout.account": badAccount, "Payout.amount": badAmount, "Payout.all": {true}, // together with an amount
	"Refund.charge": badID, "Refund.amount": badAmount,
	"Chargeback.payment": badID, "Chargeback.sequence": {uint64(0)}, "Chargeback.amount": badPart, "Chargeback.currency": badCurrency,

	"CreateGrant.only": badOnly, "CreateGrant.starts_at": badPart, "CreateGrant.warn": badPart,
	"SetAllowance.name": append([]any{"Images", "a b", strings.Repeat("x", 33)}, badText...), "SetAllowance.only": badOnly,
	"SetAllowance.all_codes": {true}, // together with codes
	"SetAllowance.alerts":    badAlerts, "SetAllowance.prorate": Anything,

	"SetAllowance.opening_balance": Anything, "SetAllowance.left": Anything, // see TestBadOpeningPlans
	"SetAllowance.period_ends_at": Anything,

	"CreateLedger.debt_limit": badPart, "SetLedgerLimits.ledger": badLedger, "SetLedgerLimits.debt_limit": badPart,
	"SetLedgerLimits.no_debt_limit": {true}, "SetLimits.no_debt_limit": {true}, // together with a limit

	"SetVelocity.only": badOnly, "CalendarCap.alerts": badAlerts,
	"AddExtra.account": badAccount, "AddExtra.period": {"", "24h", "Day"}, "AddExtra.amount": {int64(0)}, "AddExtra.only": badOnly,

	"SetVelocity.merge": Anything, "SetAllowance.merge": Anything, "SetTopUpPolicy.merge": Anything, "SetAllowance.keep_off": Anything,
	"SetVelocity.replace": Anything, "SetAllowance.replace": Anything, "SetTopUpPolicy.replace": Anything,
	"RevokeGrant.forfeit": Anything, "Operation.restored": Anything,
	"SetAllowance.remove": {[]string{"rollover"}}, "SetTopUpPolicy.remove": {[]string{"round_to"}}, // without merge

	"Operation.if_labels": badLabels, "CreateAccount.labels": badLabels, "SetLabels.labels": badLabels, "SetLabels.account": badAccount,
	"SetLabels.remove": {[]string{""}, []string{"Plan"}, []string{"plan"}, slices.Repeat([]string{"k"}, 17)}, // plan is also set
}

// goodFields has values that make an operation valid if its fields depend on each other, or if a
// field's name does not show what it needs.
var goodFields = map[string]any{
	"Operation.id": "id", "Operation.issued_at": time.Unix(1_800_000_000, 0).UnixNano(),
	"CreateLedger.name": "usd", "CreateLedger.asset": "USD", "CreateAccount.ledger": "usd", "SetLedgerLimits.ledger": "usd",
	"SetLedgerLimits.debt_limit": int64(7), "SetLimits.debt_limit": int64(7),
	"SetLimits.ceiling": int64(7), "SetFrozen.frozen": true, "SetFrozen.credits_too": true,
	"SetTopUpPolicy.threshold": int64(10), "SetTopUpPolicy.back_off": int64(time.Hour), "SetTopUpPolicy.key_lifetime": int64(time.Hour),
	"TopUpCount.window": int64(time.Hour), "TopUpCount.limit": int64(3), "LeaseTopUp.timeout": int64(time.Minute),
	"SettleTopUp.outcome": protoreflect.EnumNumber(2),
	"VelocityCap.window":  int64(time.Hour), "VelocityCap.limit": int64(7), "Reverse.sequence": uint64(1), "Hold.timeout": int64(time.Hour),
	"ExtendHold.timeout": int64(time.Hour), "ExtendGrant.expires_in": int64(time.Hour), "CreateAccount.parent": "",
	"SetAllowance.every": "month", "SetAllowance.from": "2027-01-31", "SetAllowance.timezone": "Europe/Berlin",
	"CalendarCap.period": "day", "CalendarCap.from": "", "CalendarCap.timezone": "Asia/Tokyo",
	"CreateGrant.price": int64(4), "CreateGrant.currency": "USD", "SetAllowance.price": int64(4), "SetAllowance.currency": "JPY",
	"Chargeback.currency": "EUR", "CreateGrant.only": []string{"7"}, "SetAllowance.only": []string{"7"},
	"SetVelocity.only": []string{"7"}, "AddExtra.period": "day", "AddExtra.only": []string{"7"}, "RevokeGrant.currency": "",
	"Chargeback.made_by": "", "SetAllowance.remove": []string{}, "SetTopUpPolicy.remove": []string{}, "SetTopUpPolicy.resume": true,
	"SetTopUpPolicy.currency": "",
	"SetLabels.labels":        map[string]string{"plan": "pro"}, "SetLabels.remove": []string{"trial"},
}

func KeyOf(fd protoreflect.FieldDescriptor) string {
	return string(fd.ContainingMessage().Name()) + "." + string(fd.Name())
}

// fillGood sets the fields that an operation of this kind needs.
func fillGood(m protoreflect.Message) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		fd := fields.Get(i)
		good, ok := goodFields[KeyOf(fd)]
		switch name := string(fd.Name()); {
		case ok:
		case fd.IsMap():
			continue
		case fd.IsList() && fd.Message() != nil:
			fillGood(m.Mutable(fd).List().AppendMutable().Message())
			continue
		case fd.Message() != nil && fd.ContainingOneof() == nil:
			fillGood(m.Mutable(fd).Message())
			continue
		case fd.Kind() == protoreflect.StringKind && fd.ContainingMessage().Name() != "Operation":
			good = strings.ReplaceAll(name, "_", "-")
		case name == "amount":
			good = int64(5)
		default:
			continue
		}
		SetField(m, fd, good)
	}
}

// SetField gives a field a value, which may be a list or a map.
func SetField(m protoreflect.Message, fd protoreflect.FieldDescriptor, value any) {
	if labels, isMap := value.(map[string]string); isMap {
		m.Clear(fd)
		for key, text := range labels {
			m.Mutable(fd).Map().Set(protoreflect.ValueOfString(key).MapKey(), protoreflect.ValueOfString(text))
		}
		return
	}
	if !fd.IsList() {
		m.Set(fd, protoreflect.ValueOf(value))
		return
	}
	m.Clear(fd)
	list := reflect.ValueOf(value)
	for i := range list.Len() {
		m.Mutable(fd).List().Append(protoreflect.ValueOf(list.Index(i).Interface()))
	}
}

// eachOperation calls do with a valid operation of each kind.
func eachOperation(t *testing.T, do func(kind string, o *ballastv1.Operation)) {
	t.Helper()
	kinds := (&ballastv1.Operation{}).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	for i := range kinds.Len() {
		o := &ballastv1.Operation{}
		fillGood(o.ProtoReflect())
		fillGood(o.ProtoReflect().Mutable(kinds.Get(i)).Message())
		if failure := refusedRequest(o); failure != nil {
			t.Fatalf("the good operation %s is refused: %v", kinds.Get(i).Name(), failure)
		}
		do(string(kinds.Get(i).Name()), o)
	}
}

// refusedRequest returns why a request with these operations is refused, or nil.
func refusedRequest(operations ...*ballastv1.Operation) *outcome.Failure {
	latest := time.Unix(1_800_000_000, 0).Add(time.Hour).UnixNano()
	_, failure := encodeRequest(operations, &admission{
		version: format.Version14, since: 1, payment: noPayment, charge: noPayment,
		latest: latest, later: func() int64 {
			return latest
		}, next: func(_ []byte, attempt uint32) uint32 { return attempt },
		original: func(uint64, string) (format.Original, *format.Extension, error) {
			return format.Original{Kind: format.EntryCredit, Amount: 5}, nil, nil
		},
	})
	return failure
}

func noPayment([]byte) (moved format.Original, entry format.Facts, err error) {
	return moved, entry, nil
}

// EachField calls do with each field of a message and of the messages in it.
func EachField(m protoreflect.Message, do func(m protoreflect.Message, fd protoreflect.FieldDescriptor)) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch fd := fields.Get(i); {
		case fd.IsList() && fd.Message() != nil:
			for j := range m.Get(fd).List().Len() {
				EachField(m.Get(fd).List().Get(j).Message(), do)
			}
		case fd.Message() != nil && !fd.IsMap():
			if m.Has(fd) {
				EachField(m.Get(fd).Message(), do)
			}
		default:
			do(m, fd)
		}
	}
}

// TestBadInputOfEveryField: each bad value of each field of each kind of operation is refused
// before anything is proposed, and the field is named.
func TestBadInputOfEveryField(t *testing.T) {
	met := map[string]bool{}
	eachOperation(t, func(kind string, good *ballastv1.Operation) {
		EachField(good.ProtoReflect(), func(_ protoreflect.Message, fd protoreflect.FieldDescriptor) {
			key := KeyOf(fd)
			met[key] = true
			bad, listed := badFields[key]
			if !listed {
				t.Errorf("%s has no row in badFields: say which values of it must be refused", key)
			}
			for _, value := range bad {
				o := proto.Clone(good).(*ballastv1.Operation)
				if charge := o.GetCharge(); charge != nil && key == "Operation.id" {
					charge.Hold = "" // a hold replaces the id
				}
				EachField(o.ProtoReflect(), func(m protoreflect.Message, of protoreflect.FieldDescriptor) {
					if KeyOf(of) == key {
						SetField(m, of, value)
					}
				})
				wantNamed(t, fmt.Sprintf("%s: %s %q", kind, key, fmt.Sprint(value)), refusedRequest(o), key)
			}
		})
	})
	for key := range badFields {
		if !met[key] {
			t.Errorf("%s is in badFields, and no operation has it", key)
		}
	}
}

// wantNamed requires a failure that did nothing and names the field, or a related one.
func wantNamed(t *testing.T, what string, failure *outcome.Failure, key string) {
	t.Helper()
	if failure == nil {
		t.Errorf("%s is taken", what)
		return
	}
	name := key[strings.Index(key, ".")+1:]
	names := map[string]string{
		"Transfer.debit_account": "_account", "TransferUpTo.debit_account": "_account", // if both are the same, either may be named
		"SetLimits.no_ceiling": "ceiling", "SetFrozen.frozen": "credits_too", "VelocityCap.window": "cap", "VelocityCap.limit": "cap",
		"TopUpCount.window": "count_cap", "TopUpCount.limit": "count_cap", "SetTopUpPolicy.amount": "", "SetTopUpPolicy.off": "",
		"Reverse.sequence": "entry", "CreateLedger.name": "ledger",
	}
	if other, ok := names[key]; ok {
		name = other
	}
	if failure.Code != codes.InvalidArgument || failure.Outcome != ballastv1.Outcome_OUTCOME_NOT_DONE ||
		!strings.Contains(failure.Message, "operations[0]") || !strings.Contains(failure.Message, name) {
		t.Errorf("%s: %v (%v), want one that names %s", what, failure, failure.Code, name)
	}
}

// TestBadRequests has requests that are invalid as a whole.
func TestBadRequests(t *testing.T) {
	many := func(n int) (list []*ballastv1.Operation) {
		for i := range n {
			list = append(list, fakes.Credit(fmt.Sprint("id", i), "alice", 1))
		}
		return list
	}
	linked := func(list []*ballastv1.Operation) []*ballastv1.Operation {
		for _, o := range list[:len(list)-1] {
			o.Linked = true
		}
		return list
	}
	twice := many(100)
	twice[99].Id = twice[7].Id
	of := func(kind any) []*ballastv1.Operation { return []*ballastv1.Operation{fakes.Op("x", kind)} }
	day := &ballastv1.VelocityCap{Window: int64(24 * time.Hour)}
	for _, c := range []struct {
		what string
		ops  []*ballastv1.Operation
		says string
	}{
		{"none", nil, "operations: want 1 to 8000, found 0"},
		{"one too many", many(format.MaxBatch + 1), "operations: want 1 to 8000, found 8001"},
		{"ten thousand too many", many(format.MaxBatch + 10_000), "operations: want 1 to 8000, found 18000"},
		{"an id twice", twice, `operations[99].id`},
		{"a group too long", linked(many(format.MaxGroup + 1)), "at most 1000 operations in a group"},
		{"a group that does not end", func() []*ballastv1.Operation { l := many(3); l[2].Linked = true; return l }(), "the group does not end"},
		{"no operation", []*ballastv1.Operation{nil}, "operations[0]"},
		{"no kind", []*ballastv1.Operation{{Id: "x", IssuedAt: 1}}, "operations[0].kind"},
		{"an empty kind", []*ballastv1.Operation{{Id: "x", IssuedAt: 1, Kind: &ballastv1.Operation_Credit{}}}, "operations[0].account"},
		{"no limits", of(&ballastv1.SetLimits{Account: "a"}), "operations[0].floor"},
		{"a version of what is created", func() []*ballastv1.Operation {
			l := of(&ballastv1.CreateAccount{Account: "a", Ledger: "usd"})
			l[0].IfVersion = 1
			return l
		}(), "operations[0].if_version"},
		{"three caps", of(&ballastv1.SetVelocity{Account: "a", Caps: []*ballastv1.VelocityCap{day, day, day}}), "operations[0].caps"},
		{"two caps of a window", of(&ballastv1.SetVelocity{Account: "a", Caps: []*ballastv1.VelocityCap{day, day}}), "operations[0].caps"},
		{"a cap that is none", of(&ballastv1.SetVelocity{Account: "a", Caps: []*ballastv1.VelocityCap{nil}}), "operations[0].caps"},
	} {
		failure := refusedRequest(c.ops...)
		if failure == nil || failure.Code != codes.InvalidArgument || !strings.Contains(failure.Message, c.says) {
			t.Errorf("%s: %v, want %q", c.what, failure, c.says)
		}
	}
}

func TestPaymentsAndPlansWaitForClusterVersion4(t *testing.T) {
	for _, c := range []struct {
		field string
		kind  any
	}{
		{"payout", &ballastv1.Payout{Account: "alice", All: true}},
		{"chargeback", &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "pack"}}},
		{"price", &ballastv1.CreateGrant{Account: "alice", Amount: 1, Price: new(int64(1))}},
		{"price", &ballastv1.SetAllowance{Account: "alice", Amount: 1, Every: "day", Price: new(int64(0))}},
		{"amount", &ballastv1.RevokeGrant{Grant: "pack", Amount: new(int64(1))}},
		{"no_grants", &ballastv1.Hold{Account: "alice", Amount: 1, Timeout: 1, NoGrants: true}},
		{"only", &ballastv1.CreateGrant{Account: "alice", Amount: 1, Only: []string{"7"}}},
		{"starts_at", &ballastv1.CreateGrant{Account: "alice", Amount: 1, StartsAt: 1}},
		{"warn", &ballastv1.CreateGrant{Account: "alice", Amount: 1, ExpiresIn: 1, Warn: 1}},
		{"name", &ballastv1.SetAllowance{Account: "alice", Off: true, Name: new("images")}},
		{"every", &ballastv1.SetAllowance{Account: "alice", Amount: 1, Every: "3months"}},
		{"prorate", &ballastv1.SetAllowance{Account: "alice", Amount: 1, Every: "day", Prorate: new(true)}},
		{"alerts", &ballastv1.SetAllowance{Account: "alice", Amount: 1, Every: "day", Alerts: []uint32{0}}},
		{"only", &ballastv1.SetVelocity{Account: "alice", Only: []string{"7"}}},
		{"alerts", &ballastv1.SetVelocity{Account: "alice", CalendarCaps: []*ballastv1.CalendarCap{{Period: "day", Alerts: []uint32{0}}}}},
		{"add_extra", &ballastv1.AddExtra{Account: "alice", Period: "day", Amount: 1}},
	} {
		operations := []*ballastv1.Operation{fakes.Op("x", c.kind)}
		_, failure := encodeRequest(operations, &admission{latest: math.MaxInt64, version: format.Version3, since: 1, payment: noPayment})
		if failure == nil || !strings.Contains(failure.Message, "operations[0]."+c.field) || !strings.Contains(failure.Message, "version 4") {
			t.Errorf("%v at cluster version 3: %v", c.kind, failure)
		}
		if failure := refusedRequest(operations...); failure != nil {
			t.Errorf("%v at cluster version 4: %v", c.kind, failure)
		}
	}
}
