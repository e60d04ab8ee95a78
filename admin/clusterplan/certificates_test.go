package clusterplan

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

func TestAnExistingPlanGetsSharedHosts(t *testing.T) {
	out := t.TempDir()
	_, err := Write(three(out))
	must(t, err)
	before := hashes(t, out)
	shared := []string{"ballast.example.com", "10.0.0.100"}
	var p Result
	for i, host := range slices.Concat(shared, shared) {
		p, err = Write(Options{Out: out, Now: time.Now(), SharedHosts: []string{host}})
		if err != nil || p.Changed != (i < len(shared)) {
			t.Fatalf("run %d: changed %v, %v", i+1, p.Changed, err)
		}
	}
	if !slices.Equal(p.SharedHosts, shared) {
		t.Errorf("the plan has %q", p.SharedHosts)
	}
	for _, f := range p.Folders {
		certificate, key := pki.Paths(filepath.Join(out, f.Name), "member")
		store, err := tlsauth.Open(tlsauth.Files{CA: filepath.Join(out, f.Name, "ca.crt"), Certificate: certificate, Key: key}, nil)
		must(t, err)
		for _, host := range append(shared, f.Host) {
			must(t, store.Certificate().VerifyHostname(host))
		}
	}
	for path, sum := range hashes(t, out) { // another key or configuration could not be rolled out in one reload
		if name := filepath.Base(path); sum != before[path] && name != "member.crt" && name != planFile {
			t.Errorf("%s has changed", path)
		}
	}
}

func TestASharedHostThatCannotBeIssuedChangesNothing(t *testing.T) {
	for want, spoil := range map[string]func(o *Options, p Plan){
		"put the folder named authority back": func(o *Options, _ Plan) { must(t, os.RemoveAll(filepath.Join(o.Out, authorityFolder))) },
		"did not issue it": func(o *Options, p Plan) {
			next, err := pki.NewAuthority(p.ClusterID, pki.DefaultAuthorityLife, o.Now)
			must(t, err)
			certificate, key := pki.Paths(filepath.Join(o.Out, authorityFolder), "ca")
			must(t, os.WriteFile(certificate, next.Pair().Certificate, 0o600))
			must(t, os.WriteFile(key, next.Pair().Key, 0o600))
		},
		"at most": func(o *Options, _ Plan) {
			for i := range 200 {
				o.SharedHosts = append(o.SharedHosts, fmt.Sprint("10.0.1.", i))
			}
		},
	} {
		o := three(t.TempDir())
		p, err := Write(o)
		must(t, err)
		o.SharedHosts = []string{"ballast.example.com"}
		spoil(&o, p.Plan)
		before := hashes(t, o.Out)
		if _, err := Write(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
		if _, err := Write(three(o.Out)); err != nil || !maps.Equal(before, hashes(t, o.Out)) {
			t.Errorf("after %q, the plan has changed, or the next run fails: %v", want, err)
		}
	}
}
