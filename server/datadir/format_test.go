package datadir

import (
	"errors"
	"testing"
)

func TestOlderProgramsRefuseOnlyARaisedFormat(t *testing.T) {
	dir := mustInit(t)
	newEpoch := func(d *Dir) error { return d.SetEpoch(7) }
	for i, change := range []func(*Dir) error{newEpoch, (*Dir).RaiseFormat, newEpoch} {
		d, err := Open(dir)
		must(t, err)
		must(t, errors.Join(change(d), d.Close()))
		data, err := readRecord(d.Layout.identity())
		must(t, err)
		_, err = decodeRecord("identity", firstFormat, data)
		if _, newer := errors.AsType[*newerRecordError](err); newer != (i > 0) {
			t.Errorf("after change %d, an older program finds: %v", i, err)
		}
		id, err := ReadIdentity(dir)
		if err != nil || id != d.Identity() {
			t.Errorf("after change %d, the identity is %+v, %v", i, id, err)
		}
	}
}
