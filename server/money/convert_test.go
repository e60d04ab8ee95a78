package money

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// setEach calls check with copies of m, each with one more field set.
func setEach(m proto.Message, check func(field string, with proto.Message)) {
	fields := m.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		fd := fields.Get(i)
		if fd.Message() != nil && !fd.IsMap() {
			continue
		}
		with := proto.Clone(m)
		if fd.IsMap() {
			SetField(with.ProtoReflect(), fd, map[string]string{"name": "Ann", "plan": "pro"})
		} else if fd.IsList() {
			with.ProtoReflect().Mutable(fd).List().Append(valueOf(fd))
		} else {
			with.ProtoReflect().Set(fd, valueOf(fd))
		}
		check(string(fd.Name()), with)
	}
}

// valueOf returns a valid value for a field that differs from its default.
func valueOf(fd protoreflect.FieldDescriptor) protoreflect.Value {
	switch fd.Kind() {
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(true)
	case protoreflect.StringKind:
		texts := map[protoreflect.Name]string{
			"every": "3months", "from": "2027-01-31T06:30", "timezone": "Europe/Berlin", "currency": "JPY", "only": "7", "period": "week",
		}
		if text, ok := texts[fd.Name()]; ok {
			return protoreflect.ValueOfString(text)
		}
		return protoreflect.ValueOfString("set-" + strings.ReplaceAll(string(fd.Name()), "_", "-")[:1])
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(7)
	case protoreflect.Uint64Kind:
		return protoreflect.ValueOfUint64(7)
	case protoreflect.EnumKind:
		return protoreflect.ValueOfEnum(2)
	default:
		switch fd.Name() {
		case "floor":
			return protoreflect.ValueOfInt64(-7)
		case "timeout", "back_off", "key_lifetime", "expires_in":
			return protoreflect.ValueOfInt64(int64(7 * time.Minute))
		}
		return protoreflect.ValueOfInt64(7)
	}
}

// validKinds returns a valid message for each kind of operation.
func validKinds() map[protoreflect.Name]any {
	return map[protoreflect.Name]any{
		"credit": &ballastv1.Credit{Account: "x", Amount: 1}, "debit": &ballastv1.Debit{Account: "x", Amount: 1},
		"transfer":          &ballastv1.Transfer{DebitAccount: "x", CreditAccount: "y", Amount: 1},
		"create_ledger":     &ballastv1.CreateLedger{Name: "x", Asset: "X"},
		"set_ledger_limits": &ballastv1.SetLedgerLimits{Ledger: "x", NoDebtLimit: true},
		"create_account":    &ballastv1.CreateAccount{Account: "x", Ledger: "y"},
		"set_limits":        &ballastv1.SetLimits{Account: "x", Floor: new(int64)},
		"set_frozen":        &ballastv1.SetFrozen{Account: "x", Frozen: true},
		"close_account":     &ballastv1.CloseAccount{Account: "x"},
		"set_velocity": &ballastv1.SetVelocity{Account: "x", Caps: []*ballastv1.VelocityCap{
			{Window: format.MinCapWindow, Limit: 7}, {Window: format.MaxCapWindow},
		}, CalendarCaps: []*ballastv1.CalendarCap{
			{Period: "day", Limit: 3, Alerts: []uint32{5, 100}},
			{Period: "year", Timezone: "Asia/Tokyo", From: "2027-04-01", AlertPercent: 9},
		}},
		"add_extra":       &ballastv1.AddExtra{Account: "x", Period: "day", Amount: -1},
		"set_labels":      &ballastv1.SetLabels{Account: "x", Labels: map[string]string{"x": "y"}},
		"set_low_balance": &ballastv1.SetLowBalance{Account: "x", Threshold: 1},
		"transfer_up_to":  &ballastv1.TransferUpTo{DebitAccount: "x", Amount: 1},
		"bounded_change":  &ballastv1.BoundedChange{Account: "x", Amount: -1},
		"reverse":         &ballastv1.Reverse{Sequence: 5},
		"refund":          &ballastv1.Refund{Charge: "x"},
		"hold":            &ballastv1.Hold{Account: "x", Amount: 1, Timeout: 1},
		"capture_hold":    &ballastv1.CaptureHold{Hold: "x"},
		"charge":          &ballastv1.Charge{Account: "x", Amount: 1 << 62},
		"void_hold":       &ballastv1.VoidHold{Hold: "x"},
		"extend_hold":     &ballastv1.ExtendHold{Hold: "x", Timeout: 1},
		"set_top_up_policy": &ballastv1.SetTopUpPolicy{
			Account: "x", Threshold: 1, Amount: 1, BackOff: format.MinBackOff, KeyLifetime: format.MinKeyLifetime,
			CountCap: &ballastv1.TopUpCount{
				Window: format.MinCapWindow, Limit: 1,
			}, SumCap: &ballastv1.VelocityCap{Window: format.MaxCapWindow, Limit: 9},
		},
		"create_grant":  &ballastv1.CreateGrant{Account: "x", Amount: 1, Priority: new(uint32)},
		"extend_grant":  &ballastv1.ExtendGrant{Grant: "x", ExpiresIn: 1},
		"revoke_grant":  &ballastv1.RevokeGrant{Grant: "x"},
		"set_allowance": &ballastv1.SetAllowance{Account: "x", Amount: 1, Every: "week", Priority: new(uint32)},
		"write_off":     &ballastv1.WriteOff{Account: "x", Amount: 1},
		"payout":        &ballastv1.Payout{Account: "x", Amount: 1},
		"chargeback":    &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "x"}},
		"lease_top_up":  &ballastv1.LeaseTopUp{TopUp: "x", Timeout: format.MinLease},
		"settle_top_up": &ballastv1.SettleTopUp{TopUp: "x", Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED},
	}
}

func TestAnAmountOfZeroNeverMeansAll(t *testing.T) {
	for amount, valid := range map[*int64]bool{nil: true, new(int64(1)): true, new(int64(0)): false, new(int64(-1)): false} {
		for _, kind := range []proto.Message{
			&ballastv1.Reverse{Sequence: 5, Amount: amount},
			&ballastv1.CaptureHold{Hold: "job", Amount: amount},
			&ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "pack"}, Amount: amount},
			&ballastv1.Refund{Charge: "job", Amount: amount},
		} {
			if err := new(operationReader).kind(fakes.Op("id", kind)); (err == nil) != valid {
				t.Errorf("%T %v: %v", kind, kind, err)
			}
		}
	}
}

// Every field of every kind of operation reaches the ledger's operation: converting it back gives
// what was sent.
func TestOperationConversionIsComplete(t *testing.T) {
	moved := format.Original{Kind: format.EntryCredit, Credit: 2, Amount: 9}
	reader := operationReader{original: func(uint64, string) (format.Original, *format.Extension, error) { return moved, nil, nil }}
	reader.payment = func([]byte) (format.Original, format.Facts, error) { return moved, format.Facts{Payment: 5}, nil }
	reader.charge = reader.payment
	check := func(name string, p *ballastv1.Operation) {
		t.Helper()
		if strings.HasPrefix(name, "create_") && strings.Contains(name, ".if_") {
			return // there is neither a version nor a label before it is created
		}
		if strings.HasPrefix(name, "set_ledger_limits.if_") {
			return // a ledger has neither
		}
		switch name { // fields that are valid without others
		case "set_top_up_policy.off":
			p = fakes.Op("id", &ballastv1.SetTopUpPolicy{Account: "x", Off: true})
		case "set_top_up_policy.target":
			p.GetSetTopUpPolicy().Amount = 0
		case "set_top_up_policy.round_to":
			p.GetSetTopUpPolicy().Amount = 7
		case "set_allowance.off":
			p = fakes.Op("id", &ballastv1.SetAllowance{Account: "x", Off: true})
		case "extend_grant.expires_at":
			p.GetExtendGrant().ExpiresIn = 0
		case "create_grant.currency":
			p.GetCreateGrant().Price = new(int64(3))
		case "set_top_up_policy.currency":
			p.GetSetTopUpPolicy().Price = new(int64(3))
		case "set_allowance.opening_balance", "set_allowance.left", "set_allowance.period_ends_at":
			p = fakes.Op("id", openingPlan())
		case "set_allowance.currency":
			p.GetSetAllowance().Price = new(int64(3))
		case "revoke_grant.currency":
			p.GetRevokeGrant().Refund = new(int64(3))
		case "create_grant.warn":
			p.GetCreateGrant().ExpiresIn = 3
		case "set_top_up_policy.remove":
			k := p.GetSetTopUpPolicy()
			k.Merge, k.Remove = new(true), []string{"round_to", "expires_in", "price"}
		case "set_allowance.remove":
			k := p.GetSetAllowance()
			k.Merge, k.Remove = new(true), []string{"rollover", "free"}
			k.Every, k.From = "", "2027-01-31"
		case "set_ledger_limits.debt_limit":
			p.GetSetLedgerLimits().NoDebtLimit = false
		case "write_off.all":
			p.GetWriteOff().Amount = 0
		case "payout.all":
			p.GetPayout().Amount = 0
		}
		o, err := reader.read(p)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			return
		}
		if m := p.ProtoReflect(); o.Kind.Name() != string(m.WhichOneof(m.Descriptor().Oneofs().ByName("kind")).Name()) {
			t.Errorf("%s: its kind is called %q", name, o.Kind.Name())
		}
		if (o.Kind.Entry() == format.EntryReversal || o.Kind == format.KindChargeback) != (o.Original == moved) {
			t.Errorf("%s: the original is %+v", name, o.Original)
		}
		if got := OperationProto(o); !proto.Equal(got, p) {
			t.Errorf("%s: sent %v, the ledger has %v", name, p, got)
		}
		want, field := o.Since()
		if got := opinfo.NeedOfOperation(p); max(got.Version, feature.OldestServed) != max(want, feature.OldestServed) {
			t.Errorf("%s: %s needs cluster version %d, but internal/opinfo/versions.go says %+v", name, field, want, got)
		}
	}
	kinds := (&ballastv1.Operation{}).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	valid := validKinds()
	for i := range kinds.Len() {
		name := kinds.Get(i).Name()
		kind, ok := valid[name]
		if !ok {
			t.Errorf("kind %s is not converted, or not tested", name)
			continue
		}
		p := fakes.Op("id", kind)
		setEach(p, func(field string, with proto.Message) {
			// These change the attempt, the code and the guards: see admission.next, resolveCodes
			// and admission.guard.
			if field != "retry_refused" && field != "code_name" && field != "restored" {
				check(string(name)+"."+field, with.(*ballastv1.Operation))
			}
		})
		setEach(kind.(proto.Message), func(field string, with proto.Message) {
			if field != "made_by" && field != "replace" && field != "forfeit" { // see isMeant and admission.guard
				op := fakes.Op("id", with)
				opinfo.DeriveID(op)
				check(string(name)+"."+field, op)
			}
		})
	}
}

func TestViewsKnowWhichEntriesAreReversible(t *testing.T) {
	for number, name := range ballastv1.EntryKind_name {
		if want := format.EntryKind(number).Reversible(); opinfo.OfEntry(ballastv1.EntryKind(number)).Reversible != want {
			t.Errorf("%s: set Reversible to %v in internal/opinfo/entries.go", name, want)
		}
	}
}

// fill gives every exported field of a struct a value that differs from zero.
func fill(v reflect.Value) {
	for i := range v.NumField() {
		if !v.Field(i).CanSet() {
			continue
		}
		switch f := v.Field(i); f.Kind() {
		case reflect.Struct:
			fill(f)
		case reflect.Array:
			for j := range f.Len() {
				switch {
				case f.Index(j).CanUint():
					f.Index(j).SetUint(uint64(j + 1))
				case f.Index(j).CanInt():
					f.Index(j).SetInt(int64(j + 1))
				default:
					fill(f.Index(j))
				}
			}
		case reflect.Bool:
			f.SetBool(true)
		case reflect.String:
			f.SetString("text")
		case reflect.Int64:
			f.SetInt(int64(i + 1))
		case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
			f.SetUint(uint64(i + 1))
		case reflect.Slice:
			switch f.Type().Elem().Kind() {
			case reflect.Uint8:
				f.SetBytes([]byte("text"))
			case reflect.String:
				f.Set(reflect.ValueOf([]string{"text"}))
			default:
				f.Set(reflect.MakeSlice(f.Type(), 1, 1))
				fill(f.Index(0))
			}
		case reflect.Map:
			f.Set(reflect.MakeMap(f.Type()))
		case reflect.Pointer:
			f.Set(reflect.New(f.Type().Elem()))
			fill(f.Elem())
		}
	}
}

// Every field on the wire gets a value if all fields of the ledger's struct have one.
func TestAnswersAreFilledCompletely(t *testing.T) {
	var (
		result  format.Result
		account ledger.Account
		info    ledger.LedgerInfo
		entry   fsm.StatementEntry
		hold    ledger.Hold
		topUp   ledger.TopUp
		policy  ledger.TopUpPolicy
		grant   ledger.Grant
	)
	for _, v := range []any{&result, &account, &info, &entry, &hold, &topUp, &policy, &grant} {
		fill(reflect.ValueOf(v).Elem())
	}
	result.Side = format.SideCredit
	entry.Fingerprint.Kind = format.KindCharge
	account.Labels = format.NewLabels(map[string]string{"plan": "pro"})
	entry.Policy.On, policy.On = false, false // an off that is set
	entries := &ballastv1.Entry{}             // what only entries of one kind have, of all kinds
	for entry.Kind = 1; entry.Kind <= format.EntryNewest; entry.Kind++ {
		proto.Merge(entries, EntryProto(&entry))
	}
	entry.Extension.Terms.Allowance = nil // terms without one are about caps
	proto.Merge(entries, EntryProto(&entry))
	told := policyResponse(&policy)
	policy.FinalDecline = false // only a card that is tried again has a wait
	proto.Merge(told, policyResponse(&policy))
	told.State, told.Policy.Resume = &ballastv1.ReadState{}, true // only entries have resume, and the next two
	told.Policy.RetryCard, told.Policy.CollectDebt = new(true), new(true)
	answer := submitResponse(commit.Applied{Results: []format.Result{result}, LogTime: 1},
		[]*ballastv1.Operation{fakes.Credit("c", "x", 1)}, slotName)
	entries.Allowance.AllCodes = new(true)            // only operations have it
	answer.Results[0].NextAllowanceAt = new(int64(1)) // only one refusal has it
	answer.Results[0].Effect = effectOf(&entry.Entry)
	info.NoDebtLimit = false
	accounts := shownAccounts(t.Context(), account)[0]
	proto.Merge(accounts, accountProto(&ledger.Account{Posted: -1})) // a system account has no debt
	for _, m := range []proto.Message{
		entries.GetAllowanceAlert(),
		answer, answer.GetResults()[0], accounts, ledgerProto(&info),
		entries, entries.GetHold(), entries.GetLimits(),
		entries.GetFreeze(), entries.GetLowBalance(), entries.GetChargeback(), entries.GetGrant().GetValue(),
		grantProto(&grant), entries.GetGrant(), entries.GetParts()[0], entries.GetAllowance(), entries.GetAlert(), entries.GetAlert().GetCap(),
		holdProto(&hold), capProto(entry.Caps[0]), entries.GetTopUp(), entries.GetTopUpPolicy(), topUpProto(&topUp), told, told.GetPolicy(),
	} {
		fields := m.ProtoReflect().Descriptor().Fields()
		for i := range fields.Len() {
			// Only operations have the first three, entriesProto adds the next two, and
			// GetTopUpPolicy as_read. TestCapsStartPartUsed in cmd/ballast checks the last.
			others := []protoreflect.Name{
				"merge", "remove", "keep_off", "replace", "inherited_code", "inherited_code_name", "as_read", "already_used",
			}
			if !m.ProtoReflect().Has(fields.Get(i)) && !slices.Contains(others, fields.Get(i).Name()) {
				t.Errorf("%s is left empty", fields.Get(i).FullName())
			}
		}
	}
}

// Codes and kinds of entries have the same numbers on both sides.
func TestCodesAreThoseOfTheWire(t *testing.T) {
	for code := format.CodeApplied; code <= format.CodeNewest; code++ {
		if _, ok := ballastv1.ResultCode_name[int32(code)]; !ok {
			t.Errorf("result code %d is not on the wire", code)
		}
	}
	if most := slices.Max(slices.Collect(maps.Keys(ballastv1.ResultCode_name))); most != int32(format.CodeNewest) {
		t.Errorf("the wire has codes up to %d, the ledger up to %d", most, format.CodeNewest)
	}
	if most := slices.Max(slices.Collect(maps.Keys(ballastv1.EntryKind_name))); most != int32(format.EntryNewest) {
		t.Errorf("the wire has kinds of entries up to %d, the ledger up to %d", most, format.EntryNewest)
	}
}

func TestAccountOfEachSide(t *testing.T) {
	move := fakes.Op("t", &ballastv1.Transfer{DebitAccount: "from", CreditAccount: "to", Amount: 1})
	for _, c := range []struct {
		p    *ballastv1.Operation
		side format.Side
		want string
	}{
		{move, format.SideDebit, "from"},
		{move, format.SideCredit, "to"},
		{move, format.SideNone, ""},
		{fakes.Debit("d", "x", 1), format.SideDebit, "x"},
		{fakes.Credit("c", "x", 1), format.SideCredit, "x"},
		{fakes.Op("o", &ballastv1.CreateAccount{Account: "x"}), format.SideCredit, "x"},
		{fakes.Op("o", &ballastv1.SetLimits{Account: "x"}), format.SideCredit, "x"},
		{fakes.Op("o", &ballastv1.SetFrozen{Account: "x"}), format.SideCredit, "x"},
		{fakes.Op("o", &ballastv1.CloseAccount{Account: "x"}), format.SideCredit, "x"},
		{fakes.Op("o", &ballastv1.Hold{Account: "x"}), format.SideDebit, "x"},
		{fakes.Op("o", &ballastv1.CaptureHold{CreditAccount: "x"}), format.SideCredit, "x"},
		{fakes.Op("o", &ballastv1.CaptureHold{CreditAccount: "x"}), format.SideDebit, ""},
	} {
		if got := accountOn(c.p, c.side); got != c.want {
			t.Errorf("side %d of %v is %q, want %q", c.side, c.p, got, c.want)
		}
	}
}

func TestPageTokensComeBack(t *testing.T) {
	for _, c := range []ledger.HoldCursor{{}, {Before: 1}, {Before: 1 << 60, Slot: 1<<32 - 2}} {
		if got, ok := holdCursor(holdToken(c)); !ok || got != c {
			t.Errorf("token of %+v reads as %+v, %v", c, got, ok)
		}
	}
	for _, token := range []string{"x", pageToken("a"), strings.Repeat("A", 18), strings.Repeat("A", 1000)} {
		if got, ok := holdCursor(token); ok {
			t.Errorf("token %q reads as %+v", token, got)
		}
	}
	for _, place := range []uint64{0, 1, 1 << 40} {
		if got, ok := topUpPlace(topUpToken(place)); !ok || got != place {
			t.Errorf("token of %d reads as %d, %v", place, got, ok)
		}
	}
	for _, token := range []string{"x", pageToken("a"), strings.Repeat("A", 12), strings.Repeat("*", 12)} {
		if got, ok := topUpPlace(token); ok {
			t.Errorf("token %q reads as %d", token, got)
		}
	}
	for _, id := range []string{"a", strings.Repeat("ü", 32)} {
		if got, ok := afterPage(pageToken(id)); !ok || got != id {
			t.Errorf("token of %q reads as %q, %v", id, got, ok)
		}
	}
	for _, token := range []string{"x", "Yg", "****", strings.Repeat("A", 1000), pageToken("a") + "="} {
		if got, ok := afterPage(token); ok {
			t.Errorf("token %q reads as %q", token, got)
		}
	}
}
