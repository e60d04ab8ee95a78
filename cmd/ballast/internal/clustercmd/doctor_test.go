package clustercmd

import (
	"errors"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/testing/chaintest"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

func TestTheOperatorsCertificateExpiresWithItsChain(t *testing.T) {
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Operator, Name: "anna"}
	authority, err := pki.NewAuthority(id.Cluster, pki.DefaultAuthorityLife, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	pair, err := authority.Issue(pki.Request{Identity: id, Life: time.Hour}, time.Now())
	if err := errors.Join(err, pki.Write(dir, "ca", authority.Pair()), pki.Write(dir, "anna", pair)); err != nil {
		t.Fatal(err)
	}
	files := tlsauth.Files{CA: dir + "/ca.crt", Certificate: dir + "/anna.crt", Key: dir + "/anna.key"}
	tomorrow := time.Now().AddDate(0, 0, 1).Truncate(time.Second)
	chaintest.Reissue(t, files, tomorrow)
	if own, err := ownCertificate(&cli.App{Cert: files.Certificate}); err != nil || own.GetNotAfter() != tomorrow.UnixNano() {
		t.Errorf("the certificate expires on %s, want %s: %v", time.Unix(0, own.GetNotAfter()), tomorrow, err)
	}
}
