package proposal

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/fsm/codenames"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/sinks"
	"github.com/ballastdb/ballast/fsm/tokens"
)

const (
	sampleTime = int64(1_785_000_000_123_456_789)
	sampleUUID = "0198c1f2-7e4a-7bcd-8123-456789abcdef"
)

// sampleOperations has every field at least once.
func sampleOperations() []format.Operation {
	id := func(s string) []byte { return []byte(s) }
	return []format.Operation{
		{Kind: format.KindCreateLedger, ID: id("ledger-1"), Attempt: 1, IssuedAt: sampleTime, Ledger: id("usd"), Asset: id("USD"), Scale: 6},
		{
			Kind: format.KindCreateAccount, ID: id("open-1"), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001"), Ledger: id("usd"),
			HasFloor: true, Floor: -100, HasCeiling: true, Ceiling: 5_000_000,
		},
		{Kind: format.KindCredit, ID: id(sampleUUID), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001"), Amount: 1_000_000, Linked: true},
		{
			Kind: format.KindTransfer, ID: id("0123456789abcdef"), Attempt: 1, IssuedAt: sampleTime, Debit: id("acct-001"),
			Credit: id("acct-002"), Amount: 25,
		},
		{
			Kind: format.KindDebit, ID: id("d"), Attempt: 7, IssuedAt: sampleTime, Debit: id("acct-001"), Amount: 1<<63 - 1,
			EventTime: -1, Code: 1<<32 - 1, Reference: id("invoice 42"),
		},
		{Kind: format.KindSetLimits, ID: id("limits"), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001"), HasFloor: true, NoCeiling: true},
		{
			Kind: format.KindSetFrozen, ID: id("freeze"), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001"), Frozen: true,
			FrozenCredits: true,
		},
		{Kind: format.KindCloseAccount, ID: id("close"), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001")},
		{
			Kind: format.KindHold, ID: id("hold-1"), Attempt: 1, IssuedAt: sampleTime, Debit: id("acct-001"), Amount: 40,
			Timeout: 900_000_000_000, Parts: true,
		},
		{
			Kind: format.KindCapture, ID: id("part-1"), Attempt: 1, IssuedAt: sampleTime, Hold: id("hold-1"), Credit: id("acct-002"),
			Amount: 30, Last: true,
		},
		{Kind: format.KindVoid, ID: id("void"), Attempt: 1, IssuedAt: sampleTime, Hold: id("hold-1")},
		{Kind: format.KindExtend, ID: id("extend"), Attempt: 1, IssuedAt: sampleTime, Hold: id(sampleUUID), Timeout: 1},
		{Kind: format.KindUpTo, ID: id("upto"), Attempt: 1, IssuedAt: sampleTime, Debit: id("acct-001"), Amount: 9, IfVersion: 300},
		{
			Kind: format.KindReverse, ID: id("reverse"), Attempt: 1, IssuedAt: sampleTime, Entry: 1000, Amount: 2,
			Original: format.Original{Kind: format.EntryTransfer, Debit: 5, Credit: 500, Amount: 25},
		},
		{
			Kind: format.KindSetVelocity, ID: id("caps"), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001"),
			Caps: [format.MaxCaps]format.Cap{{Window: 3_600_000_000_000, Limit: 500}, {Window: 86_400_000_000_000, Limit: 2000}},
		},
		{Kind: format.KindSetLowBalance, ID: id("low"), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001"), Amount: 750},
		{
			Kind: format.KindSetTopUp, ID: id("policy"), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001"), Debit: id("acct-002"),
			Caps: [format.MaxCaps]format.Cap{{Window: 3_600_000_000_000, Limit: 3}, {}},
			TopUp: &format.TopUpFields{
				Threshold: 500, Target: 2500, BackOff: 900_000_000_000, KeyLifetime: 82_800_000_000_000, Payment: id("card-7"),
			},
		},
		{
			Kind: format.KindSetTopUp, ID: id("no policy"), Attempt: 1, IssuedAt: sampleTime, Credit: id("acct-001"),
			TopUp: &format.TopUpFields{Off: true},
		},
		{
			Kind: format.KindLeaseTopUp, ID: id("lease"), Attempt: 1, IssuedAt: sampleTime, Timeout: 30_000_000_000, Reference: id("worker-1"),
			TopUp: &format.TopUpFields{ID: id(sampleUUID)},
		},
		{
			Kind: format.KindSettleTopUp, ID: id("settle"), Attempt: 1, IssuedAt: sampleTime, Reference: id("ch_1"),
			TopUp: &format.TopUpFields{ID: id(sampleUUID), Outcome: format.OutcomeSucceeded, Lease: 300},
		},
	}
}

// newerOperations has what only version 2 of the format has.
func newerOperations() []format.Operation {
	all := sampleOperations()
	ops := append(all[:4:4], all[16]) // a policy on top-ups
	ops[2].Searched = sampleTime - 5
	ops[3].ID, ops[3].Reference, ops[3].Searched = bytes.Repeat([]byte("i"), 255), bytes.Repeat([]byte("r"), 128), sampleTime-5
	ops[3].Found = &format.Found{
		Sequence: 300, Time: sampleTime - 1000, Same: true, DebitPosted: -25, CreditPosted: 25, Available: 7, Amount: 25,
	}
	ops[4].TopUp.RoundTo = 50
	return ops
}

// optimisticOperations has what version 3 of the format adds for ids.
func optimisticOperations() []format.Operation {
	op := sampleOperations()[0]
	op.IfVersion, op.Optimistic, op.Searched = 4, true, sampleTime-5
	op.Found = &format.Found{Sequence: 300, Time: sampleTime - 1000, Attempt: 2, Same: true}
	return []format.Operation{op}
}

func encodeOperations(t interface{ Fatal(...any) }, ops []format.Operation) []byte {
	return encodeAt(t, 1, ops)
}

func encodeAt(t interface{ Fatal(...any) }, clusterVersion uint32, ops []format.Operation) []byte {
	b := NewBuilder(clusterVersion)
	for i := range ops {
		b.SetCaller(string(ops[i].Caller))
		if err := b.Add(AppendOperation(nil, &ops[i]), 1); err != nil {
			t.Fatal(err)
		}
	}
	return b.Finish(sampleTime)
}

// samples is one proposal of each kind, by the name of its golden file.
func samples(t *testing.T) map[string][]byte {
	must := func(b []byte, err error) []byte {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	member := Member{
		ID: "berlin/" + sampleUUID, MemberAddress: "127.0.0.1:7411", ClientAddress: "127.0.0.1:7401", OperatorAddress: "127.0.0.1:7421",
		StayNonVoter: true, NewestVersion: 2, Replaces: [16]byte{1, 15: 16},
	}
	token := tokens.Token{
		Name: "shop", Role: 2, Ledgers: "usd eur", Hash: [32]byte{1, 31: 32}, Cluster: [16]byte{2, 15: 16}, Created: sampleTime,
		Expires: sampleTime + 1, By: "operator anna",
	}
	gateway := token
	gateway.Role, gateway.RefundWithin = 6, 86_400e9
	tenant := token
	tenant.Prefix = "acme/"
	return map[string][]byte{
		"add-token-13":   must(EncodeAddToken(sampleTime, Version13, tenant)),
		"renew-token-13": must(EncodeRenewToken(sampleTime, Version13, tenant, sampleTime+1)),
		"add-token-11":   must(EncodeAddToken(sampleTime, Version11, gateway)),
		"renew-token-11": must(EncodeRenewToken(sampleTime, Version11, gateway, sampleTime+1)),
		"operations-11-refund": encodeAt(t, Version11, []format.Operation{
			{ID: []byte("a"), Attempt: 1, Kind: format.KindReverse, Entry: 7, Facts: &format.Facts{RefundTooLate: true}},
		}),
		"operations-13-guards": encodeAt(t, format.Version13, []format.Operation{
			{ID: []byte("a"), Attempt: 1, Kind: format.KindSetVelocity, Facts: &format.Facts{Guarded: true, Confirmed: true}},
			{ID: []byte("b"), Attempt: 1, Kind: format.KindSetVelocity, Facts: &format.Facts{Guarded: true, Merges: true}},
			{ID: []byte("c"), Attempt: 1, Kind: format.KindRefund, Facts: &format.Facts{Guarded: true, LeavesCharges: true}},
		}),
		"add-token":             must(EncodeAddToken(sampleTime, 1, token)),
		"renew-token-5":         must(EncodeRenewToken(sampleTime, Version5, token, sampleTime+1)),
		"confirm-token":         must(EncodeConfirmToken(sampleTime, 1, token.Name, token.Cluster)),
		"remove-token":          must(EncodeRemoveToken(sampleTime, 1, token.Name)),
		"operations":            encodeOperations(t, sampleOperations()),
		"operations-2":          encodeAt(t, 2, newerOperations()),
		"operations-3":          encodeAt(t, 3, optimisticOperations()),
		"operations-3-terms":    encodeAt(t, 3, operationsWithTerms()),
		"operations-4":          encodeAt(t, 4, operationsWithCallers()),
		"operations-4-payments": encodeAt(t, 4, operationsWithPayments()),
		"operations-4-plans":    encodeAt(t, 4, operationsWithPlans()),
		"marker":                EncodeMarker(sampleTime, 1, 9),
		"checkpoint":            EncodeCheckpoint(sampleTime, 1),
		"settings": must(EncodeSettings(sampleTime, 1, "operator anna", []Setting{
			{SettingIDWindow, 3_600_000_000_000}, {SettingCheckpointInterval, 500},
		})),
		"announce":        must(EncodeAnnounce(sampleTime, 1, member)),
		"forget":          must(EncodeForget(sampleTime, 1, member.ID)),
		"mark":            EncodeMark(sampleTime, 1),
		"tick":            EncodeTick(sampleTime, 1),
		"raise-version":   EncodeRaiseVersion(sampleTime, 1, 2),
		"start-clock":     EncodeStartClock(sampleTime, 1, 3),
		"advance-clock-3": EncodeAdvanceClock(sampleTime, 3, format.ClockAdvance{ID: [16]byte{1, 15: 16}, By: 2, To: 3}),
		"name-code-3":     must(EncodeNameCode(sampleTime, 3, codenames.Change{Ledger: "usd", Code: 101, Name: "gpt-4", Rename: true})),
		"daily-limit-5":   EncodeDailyLimit(sampleTime, 5, format.DailyLimit{Ledger: "usd", Amount: 500}),
		"survey-2":        EncodeSurvey(sampleTime, 2, []int64{sampleTime + 1, 2 * sampleTime}),
		"accept-loss-5": EncodeAcceptLoss(sampleTime, 5, format.Beginning{
			Sequence: 221004, Bytes: 24310440, Hash: page.Digest{1, 2}, Time: sampleTime - 3,
		}),
		"expire": EncodeExpire(sampleTime, 1, format.Beginning{
			Sequence: 731204, Bytes: 67108800, Hash: page.Digest{1, 2}, Time: sampleTime - 3,
		}),
		"delete-sink-3": must(EncodeDeleteSink(sampleTime, 3, "mail")),
		"save-sink-3": must(EncodeSaveSink(sampleTime, 3, &sinks.Sink{
			Name: "mail", Owner: "token:hooks", Holder: "web-1", Revision: 1, Position: 2, Lease: 3,
			Failed: []sinks.Failed{{Sequence: 4, Status: 422}, {Sequence: 5, Resend: true}},
		})),
		"operations-8": encodeAt(t, Version8, []format.Operation{
			{ID: []byte("a"), Attempt: 1, Kind: format.KindVoid, Hold: []byte("none"), HoldEnd: &format.HoldEnd{}},
			{
				ID: []byte("b"), Attempt: 1, Kind: format.KindCapture, Hold: []byte("job"),
				HoldEnd: &format.HoldEnd{Kind: format.EntryHoldExpired, Time: sampleTime, Maker: 2, Previous: 3},
			},
		}),
		"operations-10": encodeAt(t, Version10, []format.Operation{{
			ID: []byte("job/charge"), Attempt: 1, Kind: format.KindCharge, Debit: []byte("ann"), Amount: 5, Hold: []byte("job"),
			Facts: &format.Facts{RivalsThrough: 7, HoldInParts: true, HoldCode: 3, HasUncharged: true, Uncharged: 2},
		}}),
		"operations-11": encodeAt(t, Version11, []format.Operation{{
			ID: []byte("stop"), Attempt: 1, Kind: format.KindSetFrozen, Credit: []byte("ann"), Frozen: true, Terms: &format.Terms{Suspended: true},
		}}),
		"operations-11-total": encodeAt(t, Version11, []format.Operation{{
			ID: []byte("cap"), Attempt: 1, Kind: format.KindSetVelocity, Credit: []byte("key"),
			Terms: &format.Terms{Caps: []format.CalendarCap{{Period: format.PeriodTotal, Limit: 20000}}},
		}}),
		"save-sink-8": must(EncodeSaveSink(sampleTime, 8, &sinks.Sink{
			Name: "nats/events", Position: 2, Destination: sinks.Destination{Fingerprint: 3, Messages: 4, Lost: true},
		})),
	}
}

// encodeAgain is the encoding of a decoded proposal.
func encodeAgain(t interface{ Fatal(...any) }, p Proposal) []byte {
	must := func(b []byte, err error) []byte {
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	switch p.Kind {
	case KindOperations:
		b := NewBuilder(p.ClusterVersion)
		for ops := p.Operations; len(ops) > 0; {
			request, n := AppendOperation(nil, &ops[0]), 1
			for ; n < len(ops) && ops[n].ContinuesRequest(); n++ {
				request = AppendOperation(request, &ops[n])
			}
			b.SetCaller(string(ops[0].Caller))
			must(nil, b.Add(request, n))
			ops = ops[n:]
		}
		return b.Finish(p.Time)
	case KindMarker:
		return EncodeMarker(p.Time, p.ClusterVersion, p.Term)
	case KindCheckpoint:
		return EncodeCheckpoint(p.Time, p.ClusterVersion)
	case KindSettings:
		return must(EncodeSettings(p.Time, p.ClusterVersion, p.By, p.Settings))
	case KindAnnounce:
		return must(EncodeAnnounce(p.Time, p.ClusterVersion, p.Member))
	case KindForget:
		return must(EncodeForget(p.Time, p.ClusterVersion, p.Member.ID))
	case KindMark:
		return EncodeMark(p.Time, p.ClusterVersion)
	case KindTick:
		return EncodeTick(p.Time, p.ClusterVersion)
	case KindNameCode:
		return must(EncodeNameCode(p.Time, p.ClusterVersion, p.CodeName))
	case KindDailyLimit:
		return EncodeDailyLimit(p.Time, p.ClusterVersion, p.DailyLimit)
	case KindSurvey:
		return EncodeSurvey(p.Time, p.ClusterVersion, p.Early)
	case KindAcceptLoss:
		return EncodeAcceptLoss(p.Time, p.ClusterVersion, p.Beginning)
	case KindExpire:
		return EncodeExpire(p.Time, p.ClusterVersion, p.Beginning)
	case KindAddToken:
		return must(EncodeAddToken(p.Time, p.ClusterVersion, p.Token))
	case KindRenewToken:
		return must(EncodeRenewToken(p.Time, p.ClusterVersion, p.Token, p.OldExpires))
	case KindConfirmToken:
		return must(EncodeConfirmToken(p.Time, p.ClusterVersion, p.Token.Name, p.Token.Cluster))
	case KindRemoveToken:
		return must(EncodeRemoveToken(p.Time, p.ClusterVersion, p.Token.Name))
	case KindStartClock:
		return EncodeStartClock(p.Time, p.ClusterVersion, p.Version)
	case KindAdvanceClock:
		return EncodeAdvanceClock(p.Time, p.ClusterVersion, p.Advance)
	case KindSaveSink:
		return must(EncodeSaveSink(p.Time, p.ClusterVersion, p.Sink))
	case KindDeleteSink:
		return must(EncodeDeleteSink(p.Time, p.ClusterVersion, p.Sink.Name))
	case KindRaiseVersion:
		return EncodeRaiseVersion(p.Time, p.ClusterVersion, p.Version)
	}
	t.Fatal("no encoder for kind", p.Kind)
	return nil
}

func sameOperation(a, b *format.Operation) bool {
	x, y := *a, *b
	for _, op := range []*format.Operation{&x, &y} {
		if op.UUID {
			op.ID = format.AppendUUID(nil, op.ID)
		}
	}
	for _, f := range []struct{ a, b *[]byte }{
		{&x.ID, &y.ID},
		{&x.Debit, &y.Debit},
		{&x.Credit, &y.Credit},
		{&x.Reference, &y.Reference},
		{&x.Ledger, &y.Ledger},
		{&x.Asset, &y.Asset},
		{&x.Hold, &y.Hold},
		{&x.Caller, &y.Caller},
	} {
		if !bytes.Equal(*f.a, *f.b) {
			return false
		}
		*f.a, *f.b = nil, nil
	}
	if (x.TopUp == nil) != (y.TopUp == nil) || x.TopUp != nil && !sameTopUp(*x.TopUp, *y.TopUp) {
		return false
	}
	return x.ID == nil && y.ID == nil && equalFlat(x, y)
}

func sameTopUp(x, y format.TopUpFields) bool {
	return bytes.Equal(x.ID, y.ID) && bytes.Equal(x.Payment, y.Payment) && x.Off == y.Off && x.Threshold == y.Threshold &&
		x.Target == y.Target &&
		x.BackOff == y.BackOff && x.KeyLifetime == y.KeyLifetime && x.RoundTo == y.RoundTo && x.Outcome == y.Outcome && x.Lease == y.Lease
}

// equalFlat compares operations whose slices are nil.
func equalFlat(x, y format.Operation) bool {
	return x.Attempt == y.Attempt && x.Kind == y.Kind && x.Linked == y.Linked && x.IssuedAt == y.IssuedAt && x.EventTime == y.EventTime &&
		x.Code == y.Code && x.Amount == y.Amount && x.Scale == y.Scale && x.HasFloor == y.HasFloor && x.HasCeiling == y.HasCeiling &&
		x.NoCeiling == y.NoCeiling && x.Floor == y.Floor && x.Ceiling == y.Ceiling && x.Frozen == y.Frozen &&
		x.FrozenCredits == y.FrozenCredits &&
		x.IfVersion == y.IfVersion && x.Entry == y.Entry && x.Original == y.Original && x.Caps == y.Caps &&
		x.Timeout == y.Timeout && x.Parts == y.Parts && x.Last == y.Last && x.Searched == y.Searched && x.Optimistic == y.Optimistic &&
		(x.Found == nil) == (y.Found == nil) && (x.Found == nil || *x.Found == *y.Found)
}

// drawOperation draws any operation that the format carries, sensible or not.
func drawOperation(t *rapid.T) format.Operation {
	text := func(name string) []byte {
		return rapid.OneOf(
			rapid.SliceOfN(rapid.Byte(), 0, 20),
			rapid.SliceOfN(rapid.Byte(), 0, MaxText),
			rapid.Just([]byte(sampleUUID)),
			rapid.Just([]byte("0198C1F2-7e4a-7bcd-8123-456789abcdef")),
			rapid.Just([]byte("0198c1f2-7e4a-7bcd-8123-456789abcde-")),
		).Draw(t, name)
	}
	op := format.Operation{
		Kind: rapid.SampledFrom([]format.Kind{
			format.KindCredit, format.KindDebit, format.KindTransfer, format.KindCreateLedger, format.KindCreateAccount,
			format.KindSetLimits, format.KindSetFrozen, format.KindCloseAccount,
			format.KindHold, format.KindCapture, format.KindVoid, format.KindExtend, format.KindUpTo, format.KindReverse, format.KindSetVelocity,
			format.KindSetLowBalance, format.KindSetTopUp, format.KindLeaseTopUp, format.KindSettleTopUp,
		}).Draw(t, "kind"),
		ID: text("id"), Attempt: rapid.Uint32().Draw(t, "attempt"), Linked: rapid.Bool().Draw(t, "linked"),
		IssuedAt: rapid.Int64().Draw(t, "issued"), EventTime: rapid.Int64().Draw(t, "event"), Code: rapid.Uint32().Draw(t, "code"),
		Reference: text("reference"), Debit: text("debit"), Credit: text("credit"), Amount: rapid.Int64().Draw(t, "amount"),
		Ledger: text("ledger"), Asset: text("asset"), Scale: rapid.Byte().Draw(t, "scale"),
		HasFloor: rapid.Bool().Draw(t, "has floor"), HasCeiling: rapid.Bool().Draw(t, "has ceiling"),
		NoCeiling: rapid.Bool().Draw(t, "no ceiling"),
		Frozen:    rapid.Bool().Draw(t, "frozen"), FrozenCredits: rapid.Bool().Draw(t, "credits too"),
		Hold: text("hold"), Timeout: rapid.Int64().Draw(t, "timeout"), Parts: rapid.Bool().Draw(t, "parts"), Last: rapid.Bool().Draw(t, "last"),
		IfVersion: rapid.Uint64().Draw(t, "version"), Entry: rapid.Uint64().Draw(t, "entry"),
	}
	if rapid.Bool().Draw(t, "with an original") {
		op.Original = format.Original{
			Kind: format.EntryKind(rapid.Byte().Draw(t, "of kind")), Debit: rapid.Uint32().Draw(t, "slot"), Amount: rapid.Int64().Draw(t, "moved"),
		}
	}
	if rapid.Bool().Draw(t, "with caps") {
		op.Caps[1] = format.Cap{Window: rapid.Int64().Draw(t, "window"), Limit: rapid.Int64().Draw(t, "limit")}
	}
	if rapid.Bool().Draw(t, "with a top-up") {
		op.TopUp = &format.TopUpFields{
			Off: rapid.Bool().Draw(t, "off"), Threshold: rapid.Int64().Draw(t, "threshold"), Target: 1, BackOff: rapid.Int64().Draw(t, "back-off"),
			KeyLifetime: rapid.Int64().Draw(t, "lifetime"), RoundTo: rapid.Int64().Draw(t, "rounding unit"), Payment: text("payment"),
			ID:      text("top-up"),
			Outcome: format.TopUpOutcome(rapid.Byte().Draw(t, "outcome")), Lease: rapid.Uint32().Draw(t, "lease"),
		}
	}
	if rapid.Bool().Draw(t, "searched") {
		op.Searched = rapid.Int64().Draw(t, "searched up to")
	}
	if rapid.Bool().Draw(t, "found") {
		op.Found = &format.Found{
			Sequence: rapid.Uint64().Draw(t, "entry found"), Same: rapid.Bool().Draw(t, "same"), Available: rapid.Int64().Draw(t, "available"),
		}
	}
	if op.HasFloor {
		op.Floor = rapid.Int64().Draw(t, "floor")
	}
	if op.HasCeiling {
		op.Ceiling = rapid.Int64().Draw(t, "ceiling")
	}
	if rapid.Bool().Draw(t, "plain") {
		return format.Operation{
			Kind: op.Kind, ID: op.ID, Attempt: 1, Linked: op.Linked, IssuedAt: op.IssuedAt, Debit: op.Debit, Credit: op.Credit, Amount: op.Amount,
		}
	}
	return op
}
