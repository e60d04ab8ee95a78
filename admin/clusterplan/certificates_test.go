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

func TestARunRenewsWhatIsMoreThanADayOld(t *testing.T) {
	o := three(t.TempDir())
	o.Workers, o.Renew = Workers{"topup": {Target: "https://shop.example"}}, true
	// run wants every certificate to have so many days left.
	run := func(after time.Duration, changed bool, days int) Result {
		t.Helper()
		o.Now = o.Now.Add(after)
		r, err := Write(o)
		must(t, err)
		for _, name := range []string{"operator/operator.crt", "acme-1/member.crt", "acme-1/workers/worker.crt"} {
			chain, err := readCertificates(filepath.Join(o.Out, name))
			must(t, err)
			if left := chain[0].NotAfter.Sub(o.Now).Round(day); r.Changed != changed || left != time.Duration(days)*day {
				t.Errorf("%s has %v left, want %d days; changed: %v", name, left, days, r.Changed)
			}
		}
		return r
	}
	run(0, true, 365)
	run(23*time.Hour, false, 364)
	run(2*time.Hour, true, 365)
	o.CertificateDays = 1000
	run(0, true, 1000)
	o.CertificateDays = 0
	run(2*day, true, 1000)
	must(t, os.RemoveAll(filepath.Join(o.Out, authorityFolder)))
	if warning := run(2*day, false, 998).NotRenewed(); !strings.Contains(warning, o.Now.Add(998*day).UTC().Format(time.DateOnly)) {
		t.Errorf("without the authority, the warning is %q", warning)
	}
	o.CertificateDays = maxCertificateDays + 1
	_, err := Write(o)
	wantError(t, err, "1 to 3650 days")
}

func TestNoTwoHostsShareAName(t *testing.T) {
	out, long := t.TempDir(), strings.Repeat("Long.", 20)+"example"
	replan(t, out, Workers{"topup": {Target: "https://shop.example", Hosts: []string{"db", "db-2", long}}}, "a")
	must(t, os.WriteFile(filepath.Join(out, sharedFile), []byte("withdrawn_certificates = 'worker/bank-at-db'"), 0o600))
	replan(t, out, nil, "a")
	for host, want := range map[string]string{"db": "bank-at-db-3", "db-2": "bank-at-db-2", long: "bank-"} {
		if id, _ := identityIn(filepath.Join(out, "bank-at-"+host, "workers/worker.crt")); !strings.HasPrefix(id.Name, want) {
			t.Errorf("%s has the name %q", host, id.Name)
		}
	}
}
