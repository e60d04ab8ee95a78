package redismove

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/views/activity"
)

// A Redis that restarts has no fence, and a program may then pay there. A difference alone does not
// show that payment, because Redis may have lost other changes at the same time. Its id does.

// onlyInRedis is the reason of an id that Redis has taken after the switch, and that Ballast lacks.
const onlyInRedis = "redis"

// parallelLookups is how many ids Ballast is asked about at a time.
const parallelLookups = 32

func (m *mover) mayHaveTakenMoney() bool {
	return m.phase == Switched && (len(m.doubts.OnlyInRedis) > 0 || m.bringsIDs() && (m.servers.notes.LostData || m.board.has(Written)))
}

// listUnmovedIfDue makes the list once for each time that Redis may have taken money.
func (m *mover) listUnmovedIfDue(ctx context.Context) error {
	if m.listedUnmoved == m.mayHaveTakenMoney() {
		return nil
	}
	return m.listUnmoved(ctx)
}

// listUnmoved lists the ids that only Redis has, or has had.
func (m *mover) listUnmoved(ctx context.Context) error {
	var list []Doubt
	suspect := m.mayHaveTakenMoney()
	if suspect {
		markers, err := m.unmovedMarkers(ctx)
		if err == nil {
			err = m.saveUnmoved(markers)
		}
		if err != nil {
			return err
		}
		for _, ids := range markers {
			command := "ballast credit ACCOUNT AMOUNT --retry-refused --id " + activity.ShellWord(ids[0])
			list = append(list, Doubt{ids[0], onlyInRedis, command})
		}
	}
	m.listedUnmoved = suspect
	m.board.setUnmoved(list)
	return nil
}

func (m *mover) saveUnmoved(markers [][]string) error {
	m.doubts.OnlyInRedis = markers
	return store(m.doubtsPath(), m.doubts)
}

// giveUpUnmoved forgets the listed ids if the operator has accepted their loss.
func (m *mover) giveUpUnmoved(r *request) error {
	if !slices.Contains(r.Accept, riskIDs) {
		return nil
	}
	for _, ids := range m.doubts.OnlyInRedis {
		m.board.note("Giving up the id %q, which Redis has taken and Ballast lacks.", ids[0])
	}
	return m.saveUnmoved(nil)
}

// unmovedMarkers reads all ids in Redis. It asks Ballast about those that Ballast is not known to
// have, and about those that were listed before.
func (m *mover) unmovedMarkers(ctx context.Context) (unmoved [][]string, _ error) {
	if err := m.bringAllIDs(ctx); err != nil {
		return nil, err
	}
	markers := append(m.carrier.Unconfirmed(), m.doubts.OnlyInRedis...)
	slices.SortFunc(markers, slices.Compare)
	markers = slices.CompactFunc(markers, slices.Equal)
	booked := make([]string, len(markers))
	_, err := m.copyDuring(ctx, func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(parallelLookups)
		for i, ids := range markers {
			group.Go(func() (err error) {
				booked[i], err = m.firstBooked(ctx, ids)
				return err
			})
		}
		return group.Wait()
	})
	if err != nil {
		return nil, err
	}
	for i, id := range booked {
		if id == "" {
			unmoved = append(unmoved, markers[i])
		} else {
			m.carrier.Remember(id)
		}
	}
	return slices.CompactFunc(unmoved, func(a, b []string) bool { return a[0] == b[0] }), nil
}

// firstBooked returns the first of some ids that has taken effect in Ballast, or "".
func (m *mover) firstBooked(ctx context.Context, ids []string) (booked string, _ error) {
	for _, id := range ids {
		err := m.retry(ctx, func() error {
			answer, err := m.client.Operation(ctx, id)
			if answer.GetKnown() && opinfo.Applied(answer.GetResult()) {
				booked = id
			}
			return err
		})
		if err != nil || booked != "" {
			return booked, err
		}
	}
	return "", nil
}

// checkMoved refuses a step that would lose a change which only Redis has.
func (m *mover) checkMoved(r *request) error {
	if n := m.board.status().OnlyInRedis; n > 0 && !slices.Contains(r.Accept, riskIDs) {
		return refusef("nothing was changed, because Redis has taken %s that Ballast lacks. Book each change in Ballast under its id. "+
			"If the rest moved no money, give --accept %s", render.Count(n, "id", "ids"), riskIDs)
	}
	return nil
}
