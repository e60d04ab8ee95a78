package diskpolicy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/snapshots/marks"
)

// erasingMember is everything around an Eraser. Its log gets an entry every second.
type erasingMember struct {
	t     *testing.T
	began time.Time
	ahead int
	// erasures are the indexes of all erasures, also of future ones.
	erasures  []uint64
	note      datadir.Erasure
	snapshot  uint64
	snapshots int
	purged    uint64
	// longest is the longest time that an erased value has stayed.
	longest time.Duration
	// Rotations up to the index joined are void.
	joined       uint64
	full, pinned error
	beingRead    uint64 // a pack
	log          strings.Builder
}

func withErasingMember(t *testing.T, test func(t *testing.T, m *erasingMember)) {
	synctest.Test(t, func(t *testing.T) { test(t, &erasingMember{t: t, began: time.Now(), erasures: []uint64{10}}) })
}

func (m *erasingMember) index() uint64                { return uint64(time.Since(m.began) / time.Second) }
func (m *erasingMember) Erasure() datadir.Erasure     { return m.note }
func (m *erasingMember) Rotate() (uint64, error)      { return m.index(), m.full }
func (m *erasingMember) CanPurge(through uint64) bool { return through > m.joined }

func (m *erasingMember) PackBefore(pack uint64) (string, error) {
	if m.beingRead > 0 && m.beingRead < pack {
		return fmt.Sprint(m.beingRead, ".pack"), nil
	}
	return "", nil
}

func (m *erasingMember) WriteErasure(e datadir.Erasure) error {
	m.note = e
	return nil
}

func (m *erasingMember) TakeWhole(context.Context, uint64) (uint64, error) {
	time.Sleep(marks.AskAfter)
	m.snapshot = m.index()
	m.snapshots++
	return uint64(m.snapshots + 1), nil
}

func (m *erasingMember) Purge(_ context.Context, through uint64) error {
	if m.pinned != nil {
		return m.pinned
	}
	if m.snapshot <= through || m.index()-through < 3600 || !m.CanPurge(through) {
		m.t.Errorf("at index %d, with a snapshot at %d, the log was purged through %d", m.index(), m.snapshot, through)
	}
	if at, _ := slices.BinarySearch(m.erasures, m.purged+1); at < len(m.erasures) {
		m.longest = max(m.longest, time.Duration(m.index()-m.erasures[at])*time.Second)
	}
	m.purged = through
	return nil
}

// run starts the member, and stops it after a time.
func (m *erasingMember) run(d time.Duration) *Eraser {
	e := &Eraser{
		Newest: func() uint64 {
			if at, _ := slices.BinarySearch(m.erasures, m.index()+1); at > 0 {
				return m.erasures[at-1]
			}
			return 0
		},
		Retention: func() time.Duration { return time.Hour }, SnapshotIndex: func() uint64 { return m.snapshot },
		Turn: func() (int, time.Duration) { return m.ahead, time.Second },
		Log:  m, TakeWhole: m.TakeWhole, PackBefore: m.PackBefore, Notes: m, Logger: hclog.New(&hclog.LoggerOptions{Output: &m.log}),
	}
	ctx, cancel := context.WithTimeout(m.t.Context(), d)
	defer cancel()
	e.Run(ctx)
	return e
}

func (m *erasingMember) saysAllGone() bool {
	return strings.Contains(m.log.String(), "erased values of labels are gone")
}

func TestEraserKeepsItsTimeWithOneRoundAnHour(t *testing.T) {
	withErasingMember(t, func(t *testing.T, m *erasingMember) {
		for index := uint64(11); index < 5*3500; index++ {
			m.erasures = append(m.erasures, index)
		}
		m.run(9 * time.Hour)
		if m.longest > 2*time.Hour || m.snapshots != 6 || !m.saysAllGone() {
			t.Errorf("a value stayed for %v, and %d snapshots were taken:\n%s", m.longest, m.snapshots, &m.log)
		}
	})
}

func TestEraserKeepsItsTimeOverRestarts(t *testing.T) {
	withErasingMember(t, func(t *testing.T, m *erasingMember) {
		m.erasures = append(m.erasures, 11)
		m.run(40 * time.Minute)
		m.run(21 * time.Minute)
		if m.purged != 10 || m.saysAllGone() {
			t.Errorf("after the first round, the log is purged through %d:\n%s", m.purged, &m.log)
		}
		m.run(30 * time.Minute)
		m.run(30 * time.Minute)
		if m.longest > 2*time.Hour || !m.saysAllGone() {
			t.Errorf("a value stayed for %v:\n%s", m.longest, &m.log)
		}
		taken := m.snapshots
		m.run(2 * time.Hour)
		if m.snapshots != taken {
			t.Error("a finished erasure was repeated")
		}
	})
}

func TestEraserReportsWhatHoldsItUp(t *testing.T) {
	for reason, holdUp := range map[string]func(*erasingMember){
		"no room": func(m *erasingMember) { m.full = errors.New("no room") },
		"pinned":  func(m *erasingMember) { m.pinned = errors.New("pinned") },
		"1.pack":  func(m *erasingMember) { m.beingRead = 1 },
	} {
		withErasingMember(t, func(t *testing.T, m *erasingMember) {
			holdUp(m)
			if found := m.run(121 * time.Minute).Conditions(); len(found) != 1 || m.saysAllGone() || !strings.Contains(m.log.String(), reason) {
				t.Errorf("%s: an overdue erasure is reported as %v", reason, found)
			}
			m.full, m.pinned = nil, nil
			m.beingRead = 0
			if found := m.run(3 * time.Hour).Conditions(); len(found) > 0 || !m.saysAllGone() {
				t.Errorf("%s: a finished erasure is reported as %v", reason, found)
			}
		})
	}
}

func TestEraserBeginsAgainAfterARepair(t *testing.T) {
	withErasingMember(t, func(t *testing.T, m *erasingMember) {
		m.run(30 * time.Minute)
		m.joined = m.index()
		m.run(61 * time.Minute)
		if m.purged <= m.joined {
			t.Errorf("after a repair of the log, it was purged through %d", m.purged)
		}
		before := m.purged
		m.snapshot = 5
		m.run(61 * time.Minute)
		if m.purged <= before {
			t.Error("nothing was purged after a repair from an older snapshot")
		}
	})
}

func TestABackupOfACleanSnapshotDelaysNoRound(t *testing.T) {
	withErasingMember(t, func(t *testing.T, m *erasingMember) {
		m.erasures, m.beingRead = append(m.erasures, 11), 2
		m.run(61 * time.Minute)
		if m.purged != 10 {
			t.Errorf("the log is purged through %d:\n%s", m.purged, &m.log)
		}
	})
}

func TestMembersWithSlowDisksRotateInTurn(t *testing.T) {
	for ahead, second := range []uint64{10, 18, 26} {
		withErasingMember(t, func(t *testing.T, m *erasingMember) {
			m.ahead = ahead
			m.run(time.Minute)
			if m.note.Next != second {
				t.Errorf("member %d rotated its log in second %d, want %d", ahead, m.note.Next, second)
			}
		})
	}
}
