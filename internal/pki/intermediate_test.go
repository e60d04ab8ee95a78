package pki

import (
	"crypto/rand"
	"crypto/x509"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

func TestAnIntermediateAuthorityAddsItselfToTheFile(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	id := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Reader, Name: "hooks"}
	root, err := NewAuthority(uuid.New(), DefaultAuthorityLife, time.Now())
	check(err)
	own, err := NewAuthority(id.Cluster, DefaultAuthorityLife, time.Now())
	check(err)
	der, err := x509.CreateCertificate(rand.Reader, own.certificate, root.certificate, own.key.Public(), root.key)
	check(err)
	intermediate, err := LoadAuthority(Pair{Certificate: encodeCertificate(der), Key: own.pair.Key})
	check(err)
	for authority, want := range map[*Authority]int{own: 1, intermediate: 2} {
		pair, err := authority.Issue(Request{Identity: id, Life: time.Hour}, time.Now())
		check(err)
		pair, err = authority.Renew(pair, time.Hour, time.Now())
		check(err)
		list, err := ParseCertificates(pair.Certificate)
		check(err)
		if len(list) != want || len(tlsauth.ChainOf(list)) != want {
			t.Errorf("the file has %d certificates, want a chain of %d", len(list), want)
		}
	}
}
