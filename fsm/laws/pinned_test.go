package laws

import (
	"compress/gzip"
	"crypto/sha256"
	"encoding/gob"
	"fmt"
	"os"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/vfs"
)

// This file replays stored logs of every released cluster version. A member replays its log after
// an upgrade, and old and new members apply the same log. So if a log gives other bytes here, a
// changed rule lacks its gate in package ledger. Never record a released version again.

// newestPinned is the newest cluster version that a release has.
const newestPinned = 13

// pinnedLog is a raft log, with what the released program made of it.
type pinnedLog struct {
	Name      string
	Proposals [][]byte
	Digests   digests
}

type digests struct {
	// States covers the state's digest after each proposal, and thereby the journal.
	States [sha256.Size]byte
	// Answers covers the results of all operations.
	Answers [sha256.Size]byte
}

func pinnedPath(version uint32) string {
	return fmt.Sprintf("testdata/pinned/version-%d.gob.gz", version)
}

func readPinned(t *testing.T, version uint32) (logs []pinnedLog) {
	file, err := os.Open(pinnedPath(version))
	testcheck.Must(t, err)
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	testcheck.Must(t, err)
	testcheck.Must(t, gob.NewDecoder(unzipped).Decode(&logs))
	return logs
}

// digestsOf applies proposals to a new state machine.
func digestsOf(t *testing.T, proposals [][]byte) digests {
	machine, err := fsm.Open(fsm.Config{Dir: "/", FS: vfs.NewMem(), SegmentBytes: 1 << 16, Fatal: func(err error) { t.Error(err) }})
	testcheck.Must(t, err)
	states, answers := sha256.New(), sha256.New()
	for i, data := range proposals {
		response := machine.Apply(&raft.Log{Index: uint64(i + 1), Term: 1, Type: raft.LogCommand, Data: data}).(*fsm.Response)
		testcheck.Must(t, machine.Halted())
		machine.Read(func(s *ledger.State) { fmt.Fprintf(states, "%v\n", s.Space().Digest()) })
		for _, r := range response.Results {
			fmt.Fprintln(answers, uint64(r.Code), r.Replayed, r.Sequence, r.DebitPosted, r.CreditPosted, r.Available, r.Restricted,
				r.Asked, r.Amount, r.Uncharged, r.At, r.Level, uint8(r.Cap), r.CapTerms.Limit, r.CapTerms.RoomAt)
		}
	}
	testcheck.Must(t, machine.Close())
	return digests{States: [sha256.Size]byte(states.Sum(nil)), Answers: [sha256.Size]byte(answers.Sum(nil))}
}

func TestReleasedLogsReplayToTheSameBytes(t *testing.T) {
	if newest > newestPinned+1 {
		t.Errorf("cluster version %d has no stored logs: see TestRecordLogs", newestPinned+1)
	}
	for version := uint32(fsm.FirstVersion); version <= newestPinned; version++ {
		t.Run(fmt.Sprint("version", version), func(t *testing.T) {
			logs := readPinned(t, version)
			if len(logs) == 0 {
				t.Fatal("the file has no logs")
			}
			for _, log := range logs {
				switch got := digestsOf(t, log.Proposals); {
				case got.States != log.Digests.States:
					t.Fatalf("%s leaves another state than in the release", log.Name)
				case got.Answers != log.Digests.Answers:
					t.Fatalf("%s gets other answers than in the release", log.Name)
				}
			}
		})
	}
}
