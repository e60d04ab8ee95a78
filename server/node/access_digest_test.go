package node

import (
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config"
)

// storeOfNewAuthority returns the certificates of a member that trusts only a new authority.
func storeOfNewAuthority(t *testing.T) *tlsauth.Store {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	id, dir := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Member, Name: "n1"}, t.TempDir()
	authority, err := pki.NewAuthority(id.Cluster, pki.DefaultAuthorityLife, time.Now())
	check(err)
	pair, err := authority.Issue(pki.Request{Identity: id, Life: time.Hour, Hosts: []string{"127.0.0.1"}}, time.Now())
	check(err)
	check(pki.Write(dir, "ca", authority.Pair()))
	check(pki.Write(dir, "n1", pair))
	var files tlsauth.Files
	files.CA, _ = pki.Paths(dir, "ca")
	files.Certificate, files.Key = pki.Paths(dir, "n1")
	store, err := tlsauth.Open(files, nil)
	check(err)
	return store
}

func TestTheAccessDigestDiffersOnlyIfOtherCallersAreAdmitted(t *testing.T) {
	digest := func(store *tlsauth.Store, login config.Login) uint32 {
		return (&process{TLS: store, Config: config.Config{Login: login}}).accessDigest()
	}
	store := storeOfNewAuthority(t)
	seen := map[uint32]string{digest(storeOfNewAuthority(t), config.Login{}): "another authority"}
	for name, login := range map[string]config.Login{
		"no login": {}, "an issuer": {Issuer: "a"}, "a client": {ClientID: "a"}, "a claim": {GroupsClaim: "a"},
		"readers": {ReaderGroups: []string{"a"}}, "writers": {WriterGroups: []string{"a"}},
	} {
		got := digest(store, login)
		if other, is := seen[got]; is {
			t.Errorf("%s and %s have the same digest", name, other)
		}
		seen[got] = name
	}
	if digest(store, config.Login{WriterGroups: []string{"a", "b"}}) != digest(store, config.Login{WriterGroups: []string{"b", "a", "b"}}) {
		t.Error("the order of the groups changes the digest")
	}
}
