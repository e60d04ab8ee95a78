package node

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestCompressedSnapshotRaisesTheDirectorysFormat(t *testing.T) {
	c := initialised(t, loopback(74))
	path := filepath.Join(c.DataDir, "identity")
	identityOf := func(version string) []byte {
		t.Helper()
		data, err := os.ReadFile(path)
		if err != nil || !bytes.HasPrefix(data, []byte("ballast identity "+version)) {
			t.Fatalf("want version %s, found %q, %v", version, data, err)
		}
		return data
	}
	r := start(t, c)
	r.status(t)
	first := identityOf("1")
	operator := ballastv1.NewOperatorServiceClient(r.conn)
	_, err := operator.Bootstrap(t.Context(), &ballastv1.BootstrapRequest{})
	must(t, err)
	r.waitServing(t)
	_, err = operator.TakeSnapshot(t.Context(), &ballastv1.TakeSnapshotRequest{})
	must(t, err)
	identityOf("2")
	r.end(t)

	must(t, os.WriteFile(path, first, 0o600)) // as after a restore
	r = start(t, c)
	r.waitServing(t)
	identityOf("2")
	r.end(t)
}
