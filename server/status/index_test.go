package status

import (
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/conditions"
)

func TestIndexThatDoesNotStayCachedIsReportedWithItsCures(t *testing.T) {
	f := &Facts{Journal: &JournalFacts{FilterBytes: 512 << 20}}
	if found := detect(f); slices.ContainsFunc(found, conditions.IndexUncached.Is) {
		t.Errorf("without rereads: %v", found)
	}
	f.Journal.Rereads = 250
	found := detect(f)
	at := slices.IndexFunc(found, conditions.IndexUncached.Is)
	if at < 0 {
		t.Fatalf("with rereads: %v", found)
	}
	for _, want := range []string{"250 reads", "512", "more memory", "UUIDv7", "retention"} {
		if !strings.Contains(found[at].String(), want) {
			t.Errorf("want %q in %s", want, found[at])
		}
	}
}
