package snapshots

import "testing"

// Status asks several times a second, and a large snapshot has some 100,000 pages to add up.
func TestASnapshotIsDescribedOnce(t *testing.T) {
	m := newMember(t)
	for _, st := range []state{older, newer} {
		check(t, m.persist(st))
		first, _ := m.Describe()
		again, _ := m.Describe()
		if first.Index != st.index || first.Pages != len(st.tables[0])+len(st.tables[1]) {
			t.Errorf("the snapshot at index %d is described as %+v", st.index, first)
		}
		if &first.Tables[0] != &again.Tables[0] {
			t.Errorf("the snapshot at index %d was added up twice", st.index)
		}
	}
}
