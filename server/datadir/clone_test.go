package datadir

import (
	"path/filepath"
	"testing"
)

// A clone gets another log, which may have values that this member has removed from its own.
func TestACloneErasesAgain(t *testing.T) {
	d, err := Open(mustInit(t))
	must(t, err)
	defer d.Close()
	must(t, d.WriteErasure(Erasure{Done: 7}))
	clone, err := d.CloneWithoutLog(filepath.Join(t.TempDir(), "clone"), CloneOptions{Snapshots: d})
	must(t, err)
	if own, cloned := d.Erasure(), (&Dir{Layout: clone}).Erasure(); own.Done != 7 || cloned.Done != 0 {
		t.Errorf("the directory has %+v, and its clone has %+v", own, cloned)
	}
}
