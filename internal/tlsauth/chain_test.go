package tlsauth_test

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/testing/chaintest"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

func inDays(days int) time.Time { return time.Now().AddDate(0, 0, days) }

func TestAChainEndsWithItsFirstLink(t *testing.T) {
	for name, c := range map[string]struct {
		root   time.Time
		middle []time.Time
		ends   time.Time
		says   string
	}{
		"leaf":         {inDays(900), []time.Time{inDays(800)}, inDays(335), "renew it (ballast certs renew)"},
		"intermediate": {inDays(900), []time.Time{inDays(1)}, inDays(1), `authority "middle": expired`},
		"root":         {inDays(2), []time.Time{inDays(800)}, inDays(2), "replace that authority"},
		"renewed":      {inDays(900), []time.Time{inDays(1), inDays(800)}, inDays(335), "renew it (ballast certs renew)"},
	} {
		t.Run(name, func(t *testing.T) {
			i := newIssuer(t)
			var err error
			i.dir = t.TempDir()
			i.authority, err = pki.NewAuthority(i.cluster, time.Until(c.root), time.Now())
			i.must(err)
			i.must(pki.Write(i.dir, "ca", i.authority.Pair()))
			files := i.issue(tlsauth.Member, "n1", inDays(-2)) // older than a renewed root
			chaintest.Reissue(t, files, c.middle...)
			ends := i.open(files).Chain().FirstToEnd().NotAfter
			if ends.Sub(c.ends).Abs() > time.Hour {
				t.Fatalf("it ends on %s, want %s", ends, c.ends)
			}
			_, err = tlsauth.Open(files, func() time.Time { return ends.Add(time.Second) })
			if err == nil || !strings.Contains(err.Error(), c.says) || !strings.Contains(err.Error(), "expired on "+ends.Format(time.RFC3339)) {
				t.Errorf("a second later: %v", err)
			}
			if cause, _ := callfailures.Of(err, callfailures.Handshake); cause != callfailures.CertificateExpired {
				t.Errorf("the cause is %v", cause)
			}
		})
	}
}

func TestARenewedIntermediateIsAChange(t *testing.T) {
	i := newIssuer(t)
	files := i.issue(tlsauth.Member, "n1", time.Now())
	chaintest.Reissue(t, files, inDays(1), inDays(800))
	renewed, err := os.ReadFile(files.Certificate)
	i.must(err)
	i.must(os.WriteFile(files.Certificate, renewed[:bytes.LastIndex(renewed, []byte("-----BEGIN"))], 0o600))
	store := i.open(files)
	i.must(os.WriteFile(files.Certificate, renewed, 0o600))
	if changed, err := store.Reload(); !changed || err != nil {
		t.Errorf("changed: %v, %v", changed, err)
	}
}
