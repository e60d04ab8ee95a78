package ledger

import (
	"cmp"
	"reflect"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// compare reads every account, whether it is due or not.
func (r *creditRun) compare() {
	digest := r.s.Space().Digest()
	for _, id := range modelNames {
		a, exists := r.s.Account([]byte(id))
		grants := r.grantsOf(id)
		if twin, _ := r.twin.Account([]byte(id)); !reflect.DeepEqual(a, twin) {
			r.fail("%+v, and after a restart %+v", a, twin)
		}
		if r.m == nil || r.stale[id] {
			continue
		}
		if exists != (r.m.accounts[id] != nil) {
			r.fail("account %s exists: %t", id, exists)
		} else if exists {
			r.compareAccount(&a, r.m.accounts[id])
			r.compareGrants(id, grants, r.m.accounts[id])
		}
	}
	if r.s.Space().Digest() != digest {
		r.fail("a read changed the state")
	}
}

// grantsOf returns an account's grants, newest first, and checks each by itself.
func (r *creditRun) grantsOf(id string) (grants []Grant) {
	for before, more, limit := uint64(0), true, oneOf(r, 1, 7, 1000); more; more = before != 0 {
		var page []Grant
		page, before, _ = r.s.AllGrants([]byte(id), before, limit)
		grants = append(grants, page...)
	}
	for _, g := range grants {
		parts := []int64{g.Spent, g.Held, g.Expired, g.Revoked, g.Carried, g.Left}
		if g.Amount != g.Spent+g.Held+g.Expired+g.Revoked+g.Carried+g.Left || slices.Min(parts) < 0 || g.Ended && g.Left != 0 {
			r.fail("the grant %+v does not add up", g)
		}
		if g.Ended {
			continue
		}
		if byID, _ := r.s.Grant([]byte(g.ID)); byID != g {
			r.fail("the list has %+v, and by its id it is %+v", g, byID)
		}
		if p := r.replica.grants[g.FirstSequence]; !r.s.HasDue() && (p.Left != g.Left || p.Held != g.Held) {
			r.fail("the entries make the grant %+v, and it is %+v", *p, g)
		}
		if g.Origin != OriginCaller && !r.stale[id] && r.chance(6) {
			r.grants = append(r.grants, []byte(g.ID))
		}
	}
	return grants
}

func (r *creditRun) compareAccount(a *Account, m *customer) {
	want, available := *a, r.m.available(a.ID)
	want.Granted, _ = m.inGrants()
	want.Posted, want.Held, want.Available, want.Floor, want.DebtLimit = m.posted(), m.held(), available, m.floor, r.m.root(a.ID).debtLimit
	want.Frozen, want.Closed, want.Parent, want.Low, want.CalendarCaps = m.frozen, m.closed, m.parent, m.low, nil
	for _, b := range m.calendar {
		want.CalendarCaps = append(want.CalendarCaps, b.use(r.now))
	}
	if c := &m.rolling.caps[0]; c.Window != 0 {
		want.Caps[0] = CapUse{c.Cap, c.counted(r.now).Int64()}
	}
	if !reflect.DeepEqual(*a, want) {
		r.fail("%+v\nthe model has\n%+v", *a, want)
	}
	p := m.plan
	period, running := p.present(r.now)
	if got, _, _ := r.s.Allowance([]byte(a.ID), ""); running && (got.Off || [2]int64{got.Start, got.End} != period) {
		r.fail("the allowance of %s is %+v; the model has %+v in %v", a.ID, got, p.AllowanceTerms, period)
	}
}

// compareGrants also tells the model the ids that the state has derived.
func (r *creditRun) compareGrants(id string, grants []Grant, m *customer) {
	for i := range slices.Backward(m.grants) {
		want, got := &m.grants[i], Grant{}
		if len(grants) > 0 {
			got = grants[0]
			got.Account, got.Ledger, got.FirstSequence, got.LastSequence = "", "", 0, 0
		}
		named := *want
		named.ID = cmp.Or(want.ID, got.ID)
		mayBeForgotten := want.Ended && want.Held == 0 && want.Expires < r.s.Horizon()
		if got == named {
			want.ID, grants = got.ID, grants[1:]
		} else if !mayBeForgotten {
			r.fail("%s has the grant\n%+v, the model\n%+v", id, got, *want)
		}
	}
	if len(grants) > 0 {
		r.fail("the model lacks %+v", grants[0])
	}
	active, _ := r.s.ActiveGrants([]byte(id))
	if !slices.EqualFunc(active, m.spendingOrder(), func(g Grant, i int) bool { return g.ID == m.grants[i].ID }) {
		r.fail("%s spends in the order %+v", id, active)
	}
}
