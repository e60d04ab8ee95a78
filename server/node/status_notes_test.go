package node

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config"
)

func TestNotesWarnOfEndingCertificatesAndDrift(t *testing.T) {
	now := time.Now()
	for _, tt := range []struct {
		life  time.Duration // from a year ago
		drift []config.Difference
		says  string
	}{
		{365 * 24 * time.Hour, nil, "its certificate has expired"},
		{(365 + 20) * 24 * time.Hour, nil, "its certificate ends in "},
		{2 * 365 * 24 * time.Hour, nil, ""},
		{
			2 * 365 * 24 * time.Hour, []config.Difference{
				{Value: config.Value{Key: "log_level"}}, {Value: config.Value{Key: "shutdown_timeout"}},
			}, "its configuration has changed since its last good run (log_level, shutdown_timeout): if that was intended, " +
				"there is nothing to do, and this note ends with its next start; " +
				"otherwise restore the old values, which ballast cluster doctor shows, and restart it",
		},
	} {
		made := now.Add(-365*24*time.Hour - time.Minute)
		dir, id := t.TempDir(), tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Member, Name: "node-1"}
		authority, err := pki.NewAuthority(id.Cluster, pki.DefaultAuthorityLife, made)
		must(t, err)
		must(t, pki.Write(dir, "ca", authority.Pair()))
		pair, err := authority.Issue(pki.Request{Identity: id, Hosts: []string{"127.0.0.1"}, Life: tt.life}, made)
		must(t, err)
		must(t, pki.Write(dir, "node-1", pair))
		files := tlsauth.Files{CA: dir + "/ca.crt", Certificate: dir + "/node-1.crt", Key: dir + "/node-1.key"}
		store, err := tlsauth.Open(files, func() time.Time { return made.Add(time.Hour) }) // when it was in force
		must(t, err)
		got := (&drift{drifted: tt.drift}).note() + certificateNote(store)
		if (tt.says == "") != (got == "") || !strings.Contains(got, tt.says) {
			t.Errorf("%v: %q, want %q", tt.life, got, tt.says)
		}
	}
}
