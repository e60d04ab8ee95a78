package client

import (
	"bytes"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/testing/chaintest"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

func checker(t *testing.T) func(error) {
	return func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
}

func issueReader(t *testing.T, authorityLife, life time.Duration) (_ *pki.Authority, _ pki.Pair, files tlsauth.Files) {
	check, dir := checker(t), t.TempDir()
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Reader, Name: "me"}
	authority, err := pki.NewAuthority(id.Cluster, authorityLife, time.Now())
	check(err)
	pair, err := authority.Issue(pki.Request{Identity: id, Life: life}, time.Now())
	check(err)
	check(pki.Write(dir, "ca", authority.Pair()))
	check(pki.Write(dir, "me", pair))
	files.CA, _ = pki.Paths(dir, "ca")
	files.Certificate, files.Key = pki.Paths(dir, "me")
	return authority, pair, files
}

func TestAConnectionEndsWhenItsCertificateIsAnnouncedAndRenewed(t *testing.T) {
	const life = 8 * time.Hour // it is announced after 6 hours, less a part of its backdating
	for renewedAfter, closedAfter := range map[time.Duration]time.Duration{time.Hour: 6 * time.Hour, 7 * time.Hour: 7 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			check, began := checker(t), time.Now()
			authority, pair, files := issueReader(t, 10*life, life)
			store, err := tlsauth.Open(files, nil)
			check(err)
			ours, theirs := net.Pipe()
			defer closeWhenRenewed(ours, store, store.Chain()).Close()
			time.Sleep(renewedAfter)
			renewed, err := authority.Renew(pair, life, time.Now())
			check(err)
			check(pki.Replace(files.Certificate, renewed))
			_, err = io.ReadAll(theirs)
			check(err)
			if took := time.Since(began); took < closedAfter-20*time.Minute || took > closedAfter+renewalPoll {
				t.Errorf("renewed after %v, and closed after %v", renewedAfter, took)
			}
		})
	}
}

func TestAConnectionEndsWhenOnlyItsIntermediateAuthorityIsRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check, began := checker(t), time.Now()
		_, _, files := issueReader(t, pki.DefaultAuthorityLife, time.Hour)
		chaintest.Reissue(t, files, began.AddDate(0, 0, 1), began.AddDate(1, 0, 0))
		renewed, err := os.ReadFile(files.Certificate)
		check(err)
		check(os.WriteFile(files.Certificate, renewed[:bytes.LastIndex(renewed, []byte("-----BEGIN"))], 0o600))
		store, err := tlsauth.Open(files, nil)
		check(err)
		ours, theirs := net.Pipe()
		defer closeWhenRenewed(ours, store, store.Chain()).Close()
		check(os.WriteFile(files.Certificate, renewed, 0o600))
		check(theirs.SetReadDeadline(began.Add(2 * renewalPoll)))
		if _, err := io.ReadAll(theirs); err != nil {
			t.Errorf("the connection stays open with the old authority: %v", err)
		}
	})
}
