package sim

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/views/doctor"
)

// adviceOnDistance returns what the doctor advises about a distant leader, or "".
func (w *world) adviceOnDistance() string {
	ctx := context.Background()
	e := &doctor.Evidence{At: time.Now(), Leader: w.leader().name}
	for _, h := range w.members() {
		e.Members = append(e.Members, &doctor.Member{
			Name: h.name, Listed: true, Voter: true, Asked: time.Now(), Status: w.status(h),
			Examination: must(w.client.Operator().Examine(ctx, h.address(clientPort))),
		})
	}
	found := doctor.Judge(e)
	i := slices.IndexFunc(found, conditions.DistantLeader.Is)
	if i < 0 {
		return ""
	}
	w.say("the doctor says: %s", found[i].What)
	return found[i].Do
}

// The distant voter can win the election when the near leader crashes. If it does not, the scene
// gives it the lead.
func TestTheDoctorBringsTheLeadBackFromADistantVoter(t *testing.T) {
	scene(t, shape{Members: 3, LogStore: "wal"}, func(w *world) {
		far, near := w.hosts[0], w.hosts[1]
		w.leadFrom(near)
		w.moveAway(far, 60*time.Millisecond)
		w.want(w.adviceOnDistance() == "", "the doctor objects to a near leader")

		up := near.down(kill)
		time.Sleep(3 * time.Second)
		up()
		time.Sleep(10 * time.Second)
		w.leadFrom(far)
		advice := w.adviceOnDistance()
		_, name, found := strings.Cut(advice, "ballast settings set preferred_leader=")
		w.want(found && name != far.name, "the doctor advises %q", advice)

		check(w.prefer(name))
		time.Sleep(recoveryLimit)
		w.want(w.leader().name == name, "%s leads", w.leader().name)
	})
}

// The manual's times for a failover beside a distant voter come from this scene. At 300 ms the
// votes often split, and each further election takes about a second.
func TestFailoverBesideADistantVoter(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*host) func(){
		"killed": func(h *host) func() { return h.down(kill) },
		"silent": (*host).powerOff,
	} {
		for roundTrip, limit := range map[time.Duration]time.Duration{
			60 * time.Millisecond: 3 * time.Second, 150 * time.Millisecond: 6 * time.Second, 300 * time.Millisecond: serveLimit,
		} {
			t.Run(fmt.Sprint(name, "-", roundTrip), func(t *testing.T) {
				scene(t, thirdSite(roundTrip), func(w *world) {
					w.leadFrom(w.hosts[0])
					time.Sleep(time.Duration(w.chance()%1000) * time.Millisecond)
					w.credit()
					defer fail(w.hosts[0])()
					began := time.Now()
					w.await("writes do not resume", limit, func(ctx context.Context) error {
						_, err := w.client.Credit(ctx, filler, 1)
						return err
					})
					w.say("the next write took %v", time.Since(began).Round(10*time.Millisecond))
				})
			})
		}
	}
}
