package laws

import (
	"compress/gzip"
	"encoding/gob"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

var record = flag.Uint("laws.record", 0, "store the logs of this cluster version, which must have none yet")

// pinnedPerLaw is how many random histories of each law are stored for a cluster version.
const pinnedPerLaw = 8

// TestRecordLogs stores the logs of a cluster version. Run it on the commit of the release, and
// then raise newestPinned:
//
//	go test ./fsm/laws -run TestRecordLogs -laws.record 14
func TestRecordLogs(t *testing.T) {
	if *record == 0 {
		return
	}
	version := uint32(*record)
	var logs []pinnedLog
	for name, r := range runsToPin(version) {
		proposals := r.proposals()
		logs = append(logs, pinnedLog{Name: name, Proposals: proposals, Digests: digestsOf(t, proposals)})
	}
	file, err := os.OpenFile(pinnedPath(version), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	testcheck.Must(t, err)
	zipped, err := gzip.NewWriterLevel(file, gzip.BestCompression)
	testcheck.Must(t, err)
	testcheck.Must(t, gob.NewEncoder(zipped).Encode(logs))
	testcheck.Must(t, zipped.Close())
	testcheck.Must(t, file.Close())
}

// runsToPin returns the runs of a cluster version by their names.
func runsToPin(version uint32) map[string]*run {
	runs := map[string]*run{}
	for n := range uint64(pinnedPerLaw) {
		for law := range focus {
			_, p := generate(history{law: law, version: version}, 1, n)
			runs[fmt.Sprintf("history %d of law %d", n, law)] = p.first
		}
		if version >= format.Version4 {
			for _, law := range []int{11, 12, 13} {
				runs[fmt.Sprintf("subscriber %d of law %d", n, law)] = generateLife(law, version, 1, n).live().run
			}
		}
	}
	for name, corner := range corners {
		if version >= corner.since {
			runs[name] = corner.play(version)
		}
	}
	if version == newest {
		for from := uint32(fsm.FirstVersion); from < newest; from++ {
			for law := range focus {
				_, p := generate(history{law: law, version: from, raises: true}, 2, uint64(from))
				runs[fmt.Sprintf("a raise from version %d, of law %d", from, law)] = p.first
			}
		}
	}
	return runs
}

// proposals returns the run's log as a leader would have written it.
func (r *run) proposals() (proposals [][]byte) {
	version := uint32(fsm.FirstVersion)
	for _, c := range r.log {
		for i := range c.ops {
			dropNewerFacts(&c.ops[i], version)
		}
		proposals = append(proposals, c.encode(version))
		version = max(version, c.version)
	}
	return proposals
}

// dropNewerFacts removes what a run tells the state, but a leader of that version did not.
func dropNewerFacts(op *format.Operation, version uint32) {
	if version < format.Version2 {
		op.Searched = 0
	}
	if version < format.Version3 {
		op.Facts = nil
	}
	if source := op.GetFacts().Source; source != nil && version < format.Version4 {
		source.CountedCode = 0
	}
}
