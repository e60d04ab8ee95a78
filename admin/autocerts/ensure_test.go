package autocerts_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/admin/autocerts"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

const day = 24 * time.Hour

// plan has a member n1 and a client shop, with certificates for 90 days.
func plan(dir string) autocerts.Plan {
	certificate := func(role tlsauth.Role, name string, hosts ...string) autocerts.Certificate {
		request := pki.Request{Identity: tlsauth.Identity{Role: role, Name: name}, Hosts: hosts, Life: 90 * day}
		return autocerts.Certificate{Request: request, Place: autocerts.Directory(filepath.Join(dir, name))}
	}
	return autocerts.Plan{
		Authority:    autocerts.Directory(filepath.Join(dir, "authority")),
		Certificates: []autocerts.Certificate{certificate(tlsauth.Member, "n1", "n1", "::1"), certificate(tlsauth.Writer, "shop")},
	}
}

// apply expects changes that begin with these words.
func apply(t *testing.T, p autocerts.Plan, now time.Time, want string) {
	t.Helper()
	var verbs []string
	if err := p.Apply(t.Context(), now, func(change string) { verbs = append(verbs, strings.Fields(change)[0]) }); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(verbs, " "); got != want {
		t.Fatalf("changes: %q, want %q", got, want)
	}
}

func open(t *testing.T, dir string, now time.Time) *tlsauth.Store {
	t.Helper()
	files := tlsauth.Files{CA: dir + "/ca.crt", Certificate: dir + "/tls.crt", Key: dir + "/tls.key"}
	store, err := tlsauth.Open(files, func() time.Time { return now })
	if err != nil {
		t.Fatal(err)
	}
	return store
}

func TestMakesWhatIsMissingAndRenewsWhatIsOld(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	p := plan(dir)
	apply(t, p, now, "made issued issued")
	first := open(t, dir+"/n1", now)
	if member, client := first.Identity(), open(t, dir+"/shop", now).Identity(); member.Cluster != client.Cluster {
		t.Fatalf("%s and %s are of two clusters", member.URI(), client.URI())
	}
	apply(t, p, now.Add(59*day), "")
	apply(t, p, now.Add(61*day), "renewed renewed")
	renewed := open(t, dir+"/n1", now.Add(150*day))
	sameKey := bytes.Equal(renewed.Certificate().RawSubjectPublicKeyInfo, first.Certificate().RawSubjectPublicKeyInfo)
	if renewed.Identity() != first.Identity() || !sameKey {
		t.Error("renewing changed the identity or the key")
	}

	now = now.Add(62 * day)
	p.Certificates[0].Hosts = append(p.Certificates[0].Hosts, "ballast.example.com")
	p.Certificates[1].Identity.Role = tlsauth.Reader
	apply(t, p, now, "renewed renewed")
	if err := open(t, dir+"/n1", now).Certificate().VerifyHostname("ballast.example.com"); err != nil {
		t.Error(err)
	}
	if role := open(t, dir+"/shop", now).Identity().Role; role != tlsauth.Reader {
		t.Errorf("the client is a %s", role)
	}
}

func TestAnEarlyRenewalSparesNewCertificates(t *testing.T) {
	p, now := plan(t.TempDir()), time.Now()
	p.Early = true
	apply(t, p, now, "made issued issued")
	apply(t, p, now.Add(time.Hour), "")
	apply(t, p, now.Add(2*day), "renewed renewed")
	apply(t, p, now.Add(pki.DefaultAuthorityLife-9*day), "renewed renewed")
	apply(t, p, now.Add(pki.DefaultAuthorityLife-day), "")
}

func TestDoesNotRenewInVainWhenTheAuthorityEnds(t *testing.T) {
	p, now := plan(t.TempDir()), time.Now()
	apply(t, p, now, "made issued issued")
	apply(t, p, now.Add(pki.DefaultAuthorityLife-9*day), "renewed renewed")
	apply(t, p, now.Add(pki.DefaultAuthorityLife-day), "")
}

func TestNeverMixesAuthorities(t *testing.T) {
	dir, other, now := t.TempDir(), t.TempDir(), time.Now()
	apply(t, plan(dir), now, "made issued issued")
	apply(t, plan(other), now, "made issued issued")
	refuse := func(p autocerts.Plan, says string) {
		t.Helper()
		err := p.Apply(t.Context(), now.Add(80*day), func(change string) { t.Errorf("it %s", change) })
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want an error that says %q", err, says)
		}
	}
	p := plan(dir)
	p.Cluster = uuid.New()
	refuse(p, "belongs to cluster")

	p = plan(dir)
	p.Authority = plan(other).Authority
	refuse(p, "from another authority")

	if err := os.RemoveAll(dir + "/authority"); err != nil {
		t.Fatal(err)
	}
	refuse(plan(dir), "the authority is missing")
}
