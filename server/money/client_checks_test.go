package money

import (
	"context"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// The client accepts exactly what the server accepts. Otherwise one caller's invalid field would
// fail a shared request, or a valid operation could not be sent. The kinds and their fields come
// from the wire's descriptors, so a new kind fails here until it has a sample and both checks.
func TestClientChecksLikeTheServer(t *testing.T) {
	const combinations = 2000 // for each kind
	errValid := errors.New("the operation has passed the client's checks")
	c, err := client.New([]string{"127.0.0.1:1"}, client.WithHook(func(context.Context, client.Call, func(context.Context) error) error {
		return errValid // nothing is sent
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for i := range opinfo.Kinds().Len() {
		kind := opinfo.Kinds().Get(i)
		t.Run(string(kind.Name()), func(t *testing.T) {
			// accepts reports whether both accept an operation, and fails if only one does.
			accepts := func(op *ballastv1.Operation) bool {
				_, ours := c.Submit(t.Context(), op) // it adds a missing id and time
				theirs := checkAsServer(op)
				if errors.Is(ours, errValid) != (theirs == nil) || errors.Is(ours, client.ErrInvalid) != (theirs != nil) {
					t.Fatalf("operation: %v\nclient: %v\nserver: %v", op, ours, theirs)
				}
				return theirs == nil
			}
			sample, found := validKinds()[kind.Name()]
			if !found {
				t.Fatal("the kind has no sample in validKinds")
			}
			samples := append(rareForms()[kind.Name()], fakes.Op("id", sample))
			edits := editsOf(samples[0].ProtoReflect().Descriptor(), kind)
			valid := slices.Clone(samples)
			try := func(from *ballastv1.Operation, some ...edit) {
				op := proto.CloneOf(from)
				for _, change := range some {
					change(op.ProtoReflect())
				}
				if accepts(op) {
					valid = append(valid, op)
				}
			}
			for _, op := range samples {
				if !accepts(op) {
					t.Fatalf("the sample %v is invalid: %v", op, checkAsServer(op))
				}
				for _, change := range slices.Concat(edits...) {
					try(op, change)
				}
			}
			// Some fields are valid only together, or only apart. Each try starts from an operation
			// that is valid, so that one fault does not hide another.
			random := rand.New(rand.NewPCG(1, uint64(kind.Number())))
			for range combinations {
				some := make([]edit, 1+random.IntN(3))
				for i := range some {
					ofField := edits[random.IntN(len(edits))]
					some[i] = ofField[random.IntN(len(ofField))]
					if random.IntN(4) == 0 {
						some[i] = ofField[0]
					}
				}
				from := valid
				if random.IntN(4) == 0 {
					from = samples
				}
				try(from[random.IntN(len(from))], some...)
			}
		})
	}
}

// checkAsServer admits an operation as a leader does whose state has everything that it names.
func checkAsServer(op *ballastv1.Operation) *outcome.Failure {
	find := func([]byte) (format.Original, format.Facts, error) { return format.Original{}, format.Facts{}, nil }
	_, failure := encodeRequest([]*ballastv1.Operation{proto.CloneOf(op)}, &admission{
		version: fsm.SupportedVersion, latest: math.MaxInt64, payment: find, charge: find,
		original: func(uint64, string) (format.Original, *format.Extension, error) { return format.Original{}, nil, nil },
		next:     func(_ []byte, attempt uint32) uint32 { return attempt },
		resolveCodes: func(operations []*ballastv1.Operation) *outcome.Failure {
			for _, name := range codeNames(operations[0]) {
				*name = "9"
			}
			operations[0].CodeName = ""
			return nil
		},
	})
	return failure
}

// rareForms returns valid operations that differ from those of validKinds in several fields.
func rareForms() map[protoreflect.Name][]*ballastv1.Operation {
	op := func(reference string, kind any) *ballastv1.Operation {
		o := fakes.Op("id", kind)
		o.Reference = reference
		return o
	}
	standby := limits.StandbyAccount("usd")
	return map[protoreflect.Name][]*ballastv1.Operation{
		"create_account": {
			op(limits.StandbyReference, &ballastv1.CreateAccount{Account: standby, Ledger: "usd"}),
			op("", &ballastv1.CreateAccount{Account: "x", Parent: "y"}),
		},
		"set_frozen": {
			op("", &ballastv1.SetFrozen{Account: standby}),
			op("", &ballastv1.SetFrozen{Account: "x", Frozen: true, Suspended: true}),
			op(limits.AppliedReference, &ballastv1.SetFrozen{Account: "@usd/credits"}),
		},
		"set_top_up_policy": {
			op("", &ballastv1.SetTopUpPolicy{Account: "x", Off: true}),
			op("", &ballastv1.SetTopUpPolicy{Account: "x", Resume: true}),
			op("", &ballastv1.SetTopUpPolicy{Account: "x", Merge: new(true), Remove: []string{"sum_cap"}}),
			op("", &ballastv1.SetTopUpPolicy{Account: "x", Merge: new(true), Remove: []string{"price"}}),
			op("", &ballastv1.SetTopUpPolicy{Account: "x", Merge: new(true), Amount: 5, Price: new(int64(3)), Currency: new("EUR")}),
			op("", &ballastv1.SetTopUpPolicy{Account: "x", Off: true, Threshold: 1, Amount: 1, SourceAccount: "@usd/credits"}),
			op("", &ballastv1.SetTopUpPolicy{
				Account: "x", Threshold: 2, Target: 100, BackOff: limits.MinBackOff, KeyLifetime: limits.MinKeyLifetime,
			}),
		},
		"set_allowance": {
			op("", &ballastv1.SetAllowance{
				Account: "x", Amount: 5, Every: "day", From: "2027-01-01", OpeningBalance: new(true), Left: new(int64(1)), PeriodEndsAt: new(int64(1)),
			}),
			op("", &ballastv1.SetAllowance{Account: "x", Off: true}),
			op("", &ballastv1.SetAllowance{Account: "x", Merge: new(true), Remove: []string{"free"}}),
			op("", &ballastv1.SetAllowance{Account: "x", Off: true, Amount: 1, Every: "day", From: "2027-01-01", Priority: new(uint32)}),
			op("", &ballastv1.SetAllowance{Account: "x", Amount: 1, Every: "1h", Price: new(int64(1)), Currency: new("USD")}),
		},
		"set_velocity": {
			op("", &ballastv1.SetVelocity{Account: "x"}),
			op("", &ballastv1.SetVelocity{Account: "x", CalendarCaps: []*ballastv1.CalendarCap{{Period: "total", Limit: 1}}}),
		},
		"add_extra":    {op("", &ballastv1.AddExtra{Account: "x", Period: "total", Amount: 1})},
		"create_grant": {op("", &ballastv1.CreateGrant{Account: "x", Amount: 1, ExpiresAt: 100, Price: new(int64(1)), Currency: "USD"})},
		"revoke_grant": {op("", &ballastv1.RevokeGrant{Grant: "x", Refund: new(int64(1)), Currency: new("USD")})},
		"write_off":    {op("", &ballastv1.WriteOff{Account: "x", All: true})},
		"payout":       {op("", &ballastv1.Payout{Account: "x", All: true})},
	}
}

// edit changes one field of a message.
type edit func(protoreflect.Message)

// editsOf returns the edits for each field of a message and of the messages in it. A field's first
// edit clears it. Of the kinds of operations, only the given one is edited.
func editsOf(message protoreflect.MessageDescriptor, kind protoreflect.FieldDescriptor) (all [][]edit) {
	for i := range message.Fields().Len() {
		fd := message.Fields().Get(i)
		if fd.ContainingOneof() == kind.ContainingOneof() && fd != kind {
			continue
		}
		edits := []edit{func(m protoreflect.Message) { m.Clear(fd) }}
		if fd.IsList() {
			edits = append(edits, func(m protoreflect.Message) { double(m.Mutable(fd).List()) })
		}
		if fd.IsMap() {
			for _, labels := range edgesOfLabels() {
				edits = append(edits, func(m protoreflect.Message) { SetField(m, fd, labels) })
			}
		}
		for _, value := range edgesOf(fd) {
			edits = append(edits, func(m protoreflect.Message) {
				if fd.IsList() {
					m.Mutable(fd).List().Append(value)
				} else {
					m.Set(fd, value)
				}
			})
		}
		if fd != kind {
			all = append(all, edits)
		}
		if fd.Message() == nil || fd.IsMap() {
			continue
		}
		for _, inner := range editsOf(fd.Message(), kind) {
			for i, change := range inner {
				inner[i] = func(m protoreflect.Message) { change(messageIn(m, fd)) }
			}
			all = append(all, inner)
		}
	}
	return all
}

// double repeats the elements of a list, which soon makes the list too long.
func double(list protoreflect.List) {
	for i := range list.Len() {
		value := list.Get(i)
		if m, is := value.Interface().(protoreflect.Message); is {
			value = protoreflect.ValueOfMessage(proto.Clone(m.Interface()).ProtoReflect())
		}
		list.Append(value)
	}
}

// messageIn returns the message in a field, or the last message of a list. It makes a missing one.
func messageIn(m protoreflect.Message, fd protoreflect.FieldDescriptor) protoreflect.Message {
	if !fd.IsList() {
		return m.Mutable(fd).Message()
	}
	list := m.Mutable(fd).List()
	if list.Len() == 0 {
		list.AppendMutable()
	}
	return list.Get(list.Len() - 1).Message()
}

// edgesOf returns values on both sides of every limit that a field of this type may have.
func edgesOf(fd protoreflect.FieldDescriptor) []protoreflect.Value {
	switch fd.Kind() {
	case protoreflect.MessageKind:
		return nil
	case protoreflect.BoolKind:
		return valuesOf(false, true)
	case protoreflect.EnumKind:
		return valuesOf[protoreflect.EnumNumber](-1, 0, 1, 2, 3, 4, 257)
	case protoreflect.Uint32Kind:
		return valuesOf[uint32](0, 1, 5, limits.Scale, limits.Scale+1, 100, 101, 256, 257, math.MaxUint32)
	case protoreflect.Uint64Kind:
		return valuesOf[uint64](0, 1, math.MaxUint64)
	case protoreflect.Int64Kind:
		numbers := map[int64]bool{math.MinInt64: true, math.MinInt64 + 1: true, math.MaxInt64: true}
		for _, limit := range []int64{
			0, 3, 100, int64(time.Second), limits.MinCapWindow, limits.MaxCapWindow, limits.MaxHoldTimeout, limits.MaxGrantLifetime,
			limits.MinLease, limits.MaxLease, limits.MinBackOff, limits.MaxBackOff, limits.MinKeyLifetime, limits.MaxKeyLifetime,
		} {
			for n := limit - 1; n <= limit+1; n++ {
				numbers[n] = true
			}
		}
		return valuesOf(slices.Sorted(maps.Keys(numbers))...)
	case protoreflect.StringKind:
		return valuesOf(textsFor(fd.Name())...)
	}
	panic("edgesOf has no values for the type of " + fd.FullName())
}

// edgesOfLabels returns labels on both sides of the limits for their number, keys and values.
func edgesOfLabels() []any {
	all := append([]any{manyLabels(limits.Labels)}, badLabels...)
	for _, text := range textsFor("labels") {
		all = append(all, map[string]string{text: "y"}, map[string]string{"x": text})
	}
	return all
}

func textsFor(field protoreflect.Name) []string {
	switch field {
	// The client leaves time zones and dates to the leader, whose zone files count.
	case "timezone":
		return []string{"", "UTC", "Europe/Berlin"}
	case "from":
		return []string{"", "2027-01-31", "2027-01-31T06:30", "2027-01-31T06:30:00Z"}
	case "every", "period":
		return []string{
			"", "day", "week", "month", "year", "Day", "1months", "2months", "12months", "13months", "59m", "1h", "400d", "401d",
		}
	case "currency":
		return []string{"", "USD", "jpy", "US", "ABC", "USDT", "uſd"}
	}
	texts := []string{
		"", "x", "y", "usd", "UPPER", "usd-1_x.y", "a b", "a\x00b", "\x7f", "a\u0085", "a\u00adb", "é", "日本", "\xff",
		"0", "7", "4294967296", "@usd/credits",
		limits.StandbyAccount("usd"), limits.StandbyAccount("USD"), limits.StandbyReference, limits.AppliedReference,
		"01890a5d-ac96-874b-bcce-b302099a8057", "01890A5DAC96874BBCCEB302099A8057", // UUIDs of version 8
	}
	for _, limit := range []int{limits.Asset, limits.Ledger, limits.Account, limits.ID, limits.LabelKey, limits.LabelValue} {
		texts = append(texts, strings.Repeat("x", limit), strings.Repeat("x", limit+1))
	}
	return texts
}

func valuesOf[T any](list ...T) (values []protoreflect.Value) {
	for _, v := range list {
		values = append(values, protoreflect.ValueOf(v))
	}
	return values
}
