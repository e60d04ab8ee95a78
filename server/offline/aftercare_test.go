package offline

import (
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/server/datadir"
)

var (
	then = time.Date(2026, 1, 31, 14, 5, 0, 0, time.UTC)
	self = datadir.Identity{ClusterID: uuid.UUID{1}, Incarnation: uuid.UUID{2}}
	ours = source{cluster: self.ClusterID}
)

// stateWithHolds returns a state at a cluster version, with a hold of a minute and one of 30 days.
// From version 2 on it has a token.
func stateWithHolds(t *testing.T, version uint32) *fsm.Copy {
	return withHolds(t, fsm.EmptyCopy(), version)
}

func withHolds(t *testing.T, state *fsm.Copy, version uint32) *fsm.Copy {
	apply := func(command []byte, err error) {
		t.Helper()
		if err == nil {
			_, err = state.Apply(&raft.Log{Index: state.Point().Index + 1, Term: 1, Data: command}, fsm.AllOperations)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	ops := []format.Operation{
		{Kind: format.KindCreateLedger, ID: []byte("ledger"), Ledger: []byte("usd"), Asset: []byte("USD")},
		{Kind: format.KindCreateAccount, ID: []byte("account"), Ledger: []byte("usd"), Credit: []byte("ann")},
		{Kind: format.KindCredit, ID: []byte("credit"), Credit: []byte("ann"), Amount: 10},
		{Kind: format.KindHold, ID: []byte(strings.Repeat("s", 64)), Debit: []byte("ann"), Amount: 1, Timeout: int64(time.Minute)},
		{Kind: format.KindHold, ID: []byte("long"), Debit: []byte("ann"), Amount: 1, Timeout: int64(30 * 24 * time.Hour)},
	}
	var encoded []byte
	for _, op := range ops {
		op.Attempt, op.IssuedAt = 1, then.UnixNano()
		if state.HasTestClock() {
			op.Searched = then.UnixNano()
		}
		encoded = proposal.AppendOperation(encoded, &op)
	}
	builder := proposal.NewBuilder(state.ClusterVersion())
	err := builder.Add(encoded, len(ops))
	apply(builder.Finish(then.UnixNano()), err)
	apply(proposal.EncodeRaiseVersion(then.UnixNano(), fsm.FirstVersion, version), nil)
	if version >= proposal.TokensVersion {
		apply(proposal.EncodeAddToken(then.UnixNano(), version, tokens.Token{
			Name: "shop", Role: 1, Hash: [32]byte{1}, Cluster: self.ClusterID, Created: 1, Expires: then.AddDate(5, 0, 0).UnixNano(),
		}))
	}
	return state
}

func TestHoldsStayAsTheyAreWithATestClock(t *testing.T) {
	state := fsm.EmptyCopy()
	start := proposal.EncodeStartClock(then.UnixNano(), fsm.FirstVersion, proposal.Version3)
	if _, err := state.Apply(&raft.Log{Index: 1, Term: 1, Data: start}, fsm.AllOperations); err != nil {
		t.Fatal(err)
	}
	var a Aftercare
	_, err := a.plan(withHolds(t, state, proposal.Version3), ours, self, RestoreOptions{HoldGrace: time.Hour}, then.AddDate(2, 0, 0))
	brief := state.HoldsDueBefore(then.Add(time.Hour).UnixNano())
	if err != nil || a.Extended != 0 || len(a.Expiring) != 0 || len(brief) != 1 {
		t.Errorf("%+v, %v; holds that end within an hour: %v", a, err, brief)
	}
}

func TestHoldIsExtendedWhileItsAccountCatchesUp(t *testing.T) {
	state := stateWithHolds(t, format.Version11)
	apply := func(at time.Time, ops ...format.Operation) {
		builder := proposal.NewBuilder(format.Version11)
		for _, op := range ops {
			op.Attempt, op.IssuedAt, op.Searched = 1, at.UnixNano(), at.UnixNano()+1
			if err := builder.Add(proposal.AppendOperation(nil, &op), 1); err != nil {
				t.Fatal(err)
			}
		}
		entry := &raft.Log{Index: state.Point().Index + 1, Term: 1, Data: builder.Finish(at.UnixNano())}
		if applied, err := state.Apply(entry, fsm.AllOperations); err != nil || applied.Results[0].Code != format.CodeApplied {
			t.Fatal(applied.Results, err)
		}
	}
	const days = 24 * time.Hour
	hourly := &format.AllowanceTerms{Amount: 5, Period: format.PeriodFixed, Length: int64(time.Hour)}
	apply(then,
		format.Operation{Kind: format.KindSetAllowance, ID: []byte("plan"), Credit: []byte("ann"), Terms: &format.Terms{Allowance: hourly}},
		format.Operation{Kind: format.KindHold, ID: []byte("longer"), Debit: []byte("ann"), Amount: 1, Timeout: int64(301 * days)})
	back := then.Add(300 * days)
	apply(back, format.Operation{Kind: format.KindCreateAccount, ID: []byte("other"), Ledger: []byte("usd"), Credit: []byte("bob")})
	var a Aftercare
	if _, err := a.plan(state, ours, self, RestoreOptions{HoldGrace: 2 * days}, back); err != nil || a.Extended != 1 {
		t.Errorf("%+v, %v", a, err)
	}
}

func TestHoldsAreExtendedAtEveryClusterVersion(t *testing.T) {
	const day = 24 * time.Hour
	for version := uint32(fsm.FirstVersion); version <= fsm.SupportedVersion; version++ {
		for _, c := range []struct {
			age, grace         time.Duration
			extended, expiring int
		}{
			{age: time.Hour, grace: day, extended: 1},
			{age: 399 * day, grace: time.Hour, extended: 2},
			{age: 401 * day, grace: day, expiring: 2},
			{age: time.Hour, expiring: 1},
			{age: -time.Hour, grace: time.Hour, extended: 1}, // this machine's clock is behind
		} {
			var a Aftercare
			_, err := a.plan(stateWithHolds(t, version), ours, self, RestoreOptions{HoldGrace: c.grace}, then.Add(c.age))
			if err != nil || a.Extended != c.extended || len(a.Expiring) != c.expiring {
				t.Errorf("version %d, %+v: %+v, %v", version, c, a, err)
			}
		}
	}
}

func TestTokensAreOffUnlessKept(t *testing.T) {
	for _, keep := range []bool{false, true} {
		var a Aftercare
		state := stateWithHolds(t, fsm.SupportedVersion)
		_, err := a.plan(state, ours, self, RestoreOptions{KeepTokens: keep}, then)
		if on := state.Tokens()[0].Cluster == self.ClusterID; err != nil || on != keep || (a.TokensOff == 0) != keep {
			t.Errorf("keep %v: on %v, %+v, %v", keep, on, a, err)
		}
	}
}

// TestRestoredEpoch: it is above a known epoch, and above recoveries that a backup does not tell
// of.
func TestRestoredEpoch(t *testing.T) {
	for _, known := range []uint64{0, 3<<32 | 0xffffffff, 1 << 50} {
		epoch := nextEpoch(known, then)
		if epoch <= known || epoch>>32 < 100 || epoch >= 1<<53 {
			t.Errorf("after %d comes %d", known, epoch)
		}
	}
}
