package certscmd

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/testing/chaintest"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

func TestACertificateEndsWithItsChain(t *testing.T) {
	now, dir := time.Now(), t.TempDir()
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Operator, Name: "anna"}
	root, err := pki.NewAuthority(id.Cluster, pki.DefaultAuthorityLife, now)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := root.Issue(pki.Request{Identity: id, Life: day}, now)
	if err := errors.Join(err, pki.Write(dir, "ca", root.Pair()), pki.Write(dir, "anna", pair)); err != nil {
		t.Fatal(err)
	}
	files := tlsauth.Files{CA: dir + "/ca.crt", Certificate: dir + "/anna.crt", Key: dir + "/anna.key"}
	want := func(file, ca, state, endsWith string) {
		t.Helper()
		if views, err := viewFile(file, ca, now); err != nil || views[0].State != state || views[0].EndsWith != endsWith {
			t.Errorf("%+v, %v; want %q with %q", views, err, state, endsWith)
		}
	}
	chaintest.Reissue(t, files, now.Add(-day), now.Add(500*day))
	want(files.Certificate, files.CA, "in force", "")
	chaintest.Reissue(t, files, now.Add(-day))
	want(files.Certificate, "", "expired", "CN=middle")

	text, err := os.ReadFile(files.Certificate)
	leaf := strings.SplitAfter(string(text), "END CERTIFICATE-----\n")[0]
	if err := errors.Join(err, os.WriteFile(dir+"/leaf.crt", []byte(leaf), 0o600)); err != nil {
		t.Fatal(err)
	}
	want(dir+"/leaf.crt", files.Certificate, "expired", "CN=middle")
	chaintest.Reissue(t, files, now.Add(-day)) // another authority of the same name
	want(dir+"/leaf.crt", files.Certificate, "in force", "")
}
