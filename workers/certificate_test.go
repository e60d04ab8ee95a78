package workers

import (
	"errors"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/testing/chaintest"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

func TestAWorkerReportsTheEndOfItsIntermediateAuthority(t *testing.T) {
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Reader, Name: "hooks"}
	authority, err := pki.NewAuthority(id.Cluster, pki.DefaultAuthorityLife, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	pair, err := authority.Issue(pki.Request{Identity: id, Life: time.Hour}, time.Now())
	if err := errors.Join(err, pki.Write(dir, "ca", authority.Pair()), pki.Write(dir, "hooks", pair)); err != nil {
		t.Fatal(err)
	}
	files := tlsauth.Files{CA: dir + "/ca.crt", Certificate: dir + "/hooks.crt", Key: dir + "/hooks.key"}
	tomorrow := time.Now().AddDate(0, 0, 1).Truncate(time.Second)
	chaintest.Reissue(t, files, tomorrow)
	if got := endsSoon(files.Certificate); got != tomorrow.UnixNano() {
		t.Errorf("it reports %s, want %s", time.Unix(0, got), tomorrow)
	}
	chaintest.Reissue(t, files, tomorrow, tomorrow.AddDate(1, 0, 0))
	if got := endsSoon(files.Certificate); got != 0 {
		t.Errorf("with the renewed authority, it reports %s", time.Unix(0, got))
	}
}

func TestAWorkerReportsItsCertificateTwoMonthsAhead(t *testing.T) {
	const day = 24 * time.Hour
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Worker, Name: "node-1"}
	authority, err := pki.NewAuthority(id.Cluster, pki.DefaultAuthorityLife, time.Now().Add(-365*day))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		life, left time.Duration
		soon       bool
	}{{365 * day, 61 * day, false}, {365 * day, 59 * day, true}, {90 * day, 29 * day, false}} {
		dir := t.TempDir()
		pair, err := authority.Issue(pki.Request{Identity: id, Life: c.life}, time.Now().Add(c.left-c.life))
		if err := errors.Join(err, pki.Write(dir, "worker", pair)); err != nil {
			t.Fatal(err)
		}
		if soon := endsSoon(dir+"/worker.crt") != 0; soon != c.soon {
			t.Errorf("%v left of %v: reported is %v", c.left, c.life, soon)
		}
	}
}
