package archive_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Retention never deletes what the newest base needs, so that base must not have an erased value.
func TestANewBaseHasNoErasedValue(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	var quiet []*ballastv1.Operation // their pages would keep the pack in use
	for i := range 4000 {
		quiet = append(quiet, client.NewCreateAccount(fmt.Sprint("c", i), "usd", client.Limits{}, client.WithLabels(labels{"plan": "free"})))
	}
	b.submit(quiet...)
	baseHasValue := func(op *ballastv1.Operation) (has bool) {
		b.submit(op)
		b.snapshot()
		b.archiveOnce(to)
		catalog := b.catalog(to, archive.Keys{})
		base, err := catalog.ReadBase(b.ctx, catalog.Bases[len(catalog.Bases)-1])
		must(t, err)
		for _, name := range base.Blobs() {
			_, content, err := catalog.Read(b.ctx, name)
			must(t, err)
			has = has || bytes.Contains(content, []byte("secret"))
		}
		return has
	}
	if !baseHasValue(setLabel("set", account(0), "name", "secret")) {
		t.Fatal("the first base lacks the value")
	}
	if baseHasValue(removeLabel("erase", account(0), "name")) {
		t.Error("the base after the erasure has the value")
	}
}
