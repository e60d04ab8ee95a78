package status

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/testing/protofields"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/leader"
)

func TestEveryFieldOfCatchingUpIsCarried(t *testing.T) {
	install := InstallFacts{
		Index: 1, Step: "pages", PagesTotal: 2, PagesDone: 3, PagesReused: 4, BytesLeader: 5, BytesOthers: 6, BytesManifest: 7,
		Sources: []string{"a"},
	}
	protofields.CheckConverter(t, install, func(i InstallFacts) *ballastv1.CatchUp {
		return catchUpProto(&Facts{Install: &i, Progress: ProgressFacts{EntriesRate: 8, BytesRate: 9, Left: time.Second}})
	}, "left.*", "Since") // the rate and the time left are computed from Since
}

// checkEnum fails if the wire has a value that none of the sources is converted to.
func checkEnum[S any, E protoreflect.Enum](t *testing.T, convert func(S) E, sources ...S) {
	t.Helper()
	values := convert(sources[0]).Descriptor().Values()
	for i := 1; i < values.Len(); i++ { // the first is unspecified
		if !slices.ContainsFunc(sources, func(s S) bool { return convert(s).Number() == values.Get(i).Number() }) {
			t.Errorf("%s is never shown, or not tested", values.Get(i).Name())
		}
	}
}

func TestEveryValueOfAnEnumIsShown(t *testing.T) {
	checkEnum(t, phaseProto, PhaseServing, PhaseLog, PhasePages, PhaseTurn, PhaseJournal, PhaseDiverged, PhaseNoLeader, PhaseAlone,
		PhaseStopping, PhaseBlank, PhaseStarting, PhaseRepairing)
	checkEnum(t, roomProto, resources.Ample, resources.Low, resources.Tight, resources.Full)
	checkEnum(t, verdictProto, leader.Agreed, leader.Outvoted, leader.NoMajority)
}
