package clusterplan

import (
	"path/filepath"
	"testing"
)

func TestARenewalUnderAClockThatWasAheadIsRepaired(t *testing.T) {
	o := three(t.TempDir())
	_, err := Write(o)
	must(t, err)
	now := o.Now.Add(2 * day)
	_, err = Write(Options{Out: o.Out, Now: now.Add(day), Renew: true})
	must(t, err)
	_, err = Write(Options{Out: o.Out, Now: now})
	must(t, err)
	for _, name := range []string{"operator/operator.crt", "acme-1/member.crt"} {
		chain, err := readCertificates(filepath.Join(o.Out, name))
		must(t, err)
		if chain[0].NotBefore.After(now) {
			t.Errorf("at %v, %s is valid only from %v", now, name, chain[0].NotBefore)
		}
	}
}
