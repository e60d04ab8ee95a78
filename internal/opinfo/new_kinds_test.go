package opinfo

import (
	"testing"

	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// An older leader refuses a filter with a kind that it does not know. The activity then reads
// without the filter, but only if the client has not sent the request.
func TestAFilterNeedsTheVersionOfItsKinds(t *testing.T) {
	for kind, want := range map[ballastv1.EntryKind]uint32{
		ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED:    feature.Filters,
		ballastv1.EntryKind_ENTRY_KIND_TOP_UP_HELD_BACK: feature.HeldBackTopUps,
	} {
		request := &ballastv1.FilterStatementRequest{Kinds: []ballastv1.EntryKind{kind}}
		if got := NeedOf(request.ProtoReflect()); got.Version != want {
			t.Errorf("%s needs %+v, want version %d", kind, got, want)
		}
	}
}
