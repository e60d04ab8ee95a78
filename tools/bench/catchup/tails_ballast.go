package catchup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tools/bench/redisnode"
)

// settleWithin limits each wait for members after a stretch.
const settleWithin = 5 * time.Minute

// ballast is a cluster at default settings, as a contender.
type ballast struct {
	*rig
	stay, come []*testcluster.Member
	// goals has for each comer the committed index when it joined.
	goals [comers]uint64
}

// ballastTurn runs all phases on one cluster, which shrinks from phase to phase.
func (o *TailsOptions) ballastTurn(ctx context.Context, r *rig, t *turn) error {
	if err := r.form(ctx, shape{voters: replicas, idle: stayers + comers - replicas, allIDs: true}); err != nil {
		return err
	}
	b := &ballast{rig: r, stay: r.cluster.Members[:replicas]}
	for _, m := range r.cluster.Members[replicas:] {
		if err := m.Kill(); err != nil {
			return err
		}
	}
	if err := b.keep(ctx, replicas); err != nil {
		return err
	}
	if err := o.loadPhases(ctx, r, b, t); err != nil || !slices.Contains(o.Phases, PhaseRestart) {
		return err
	}
	if err := b.keep(ctx, 1); err != nil {
		return err
	}
	if err := r.restartAlone(ctx, b.stay[0]); err != nil {
		return fmt.Errorf("%s: %w", PhaseRestart, err)
	}
	t.serving = r.report.value("serving")
	t.loading = r.report.value("snapshot_loaded")
	r.tell("%s: %.1f s, of which %.1f s to load the snapshot", PhaseRestart, t.serving, t.loading)
	return nil
}

// keep removes voters until n are left, among them the leader. It replaces the client with one that
// knows only those, and waits as long for an answer as that of Redis.
func (b *ballast) keep(ctx context.Context, n int) error {
	leader, err := b.leader(ctx)
	if err != nil {
		return err
	}
	followers := slices.DeleteFunc(slices.Clone(b.stay), func(m *testcluster.Member) bool { return m == leader })
	if err := b.remove(ctx, followers[n-1:]...); err != nil {
		return err
	}
	b.stay = append(followers[:n-1], leader)
	b.come = b.others(b.stay...)
	var endpoints []string
	for _, m := range b.stay {
		endpoints = append(endpoints, m.ClientAddress)
	}
	if err := b.client.Close(); err != nil {
		return err
	}
	b.client, err = client.New(endpoints, client.WithTimeout(redisnode.Timeout))
	return err
}

func (b *ballast) pids() (pids []int) {
	for _, m := range b.stay {
		pids = append(pids, m.PID())
	}
	return pids
}

// shrink also deletes the log behind a new snapshot, once. Otherwise the comers might get the log
// in which the accounts were made.
func (b *ballast) shrink(ctx context.Context) error {
	if err := b.keep(ctx, stayers); err != nil {
		return err
	}
	defaults, err := b.client.Operator().Settings(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(b.littleLog(ctx), b.snapshotNow(ctx)); err != nil {
		return err
	}
	if err := b.beyondLog(ctx, 1); err != nil {
		return err
	}
	return b.set(ctx, defaults)
}

func (b *ballast) join(ctx context.Context, comer int) (err error) {
	m := b.come[comer]
	if m.Running() {
		err = b.remove(ctx, m)
	} else {
		err = b.emptyDisk(ctx, m)
	}
	if err != nil {
		return err
	}
	if err := m.Start(); err != nil {
		return err
	}
	if err := errors.Join(b.setApart(m), b.cluster.Join(ctx, m, false)); err != nil {
		return err
	}
	b.goals[comer], err = b.committed(ctx)
	return err
}

func (b *ballast) caughtUp(ctx context.Context, comer int) (bool, error) {
	m := b.come[comer]
	if !m.Running() {
		return false, fmt.Errorf("%s has ended while it caught up", m.Name)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	own, err := m.Status(ctx)
	return err == nil && own.AppliedIndex >= b.goals[comer], nil // a busy member answers later
}

func (b *ballast) snapshot(ctx context.Context) error {
	_, err := b.askSnapshot(ctx)
	return err
}

// trace names each file after its member, and marks that of the leader.
func (b *ballast) trace(ctx context.Context, length time.Duration, prefix string) error {
	leader, err := b.leader(ctx)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, m := range b.stay {
		name := m.Name
		if m == leader {
			name += "-leader"
		}
		url := fmt.Sprintf("http://%s/debug/pprof/trace?seconds=%g", m.OperatorAddress, length.Seconds())
		group.Go(func() error { return download(ctx, url, prefix+name+".trace") })
	}
	return group.Wait()
}

func download(ctx context.Context, url, path string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", url, answer.Status)
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, answer.Body)
	return errors.Join(err, file.Close())
}

// finish requires equal digests. It takes the times of snapshots from the members' logs, because
// asking for them under load would disturb it, and miss short ones.
func (b *ballast) finish(ctx context.Context, s *stretch) error {
	running := slices.DeleteFunc(slices.Clone(b.come), func(m *testcluster.Member) bool { return !m.Running() })
	if err := b.remove(ctx, running...); err != nil {
		return err
	}
	if _, err := b.equal(ctx, settleWithin); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	s.snapshots = make([]int, s.seconds())
	for _, m := range b.stay {
		err := testcluster.Until(ctx, m.Name+" has ended its snapshot", func(ctx context.Context) error {
			own, err := m.Status(ctx)
			if own.GetSnapshotWriting() != nil {
				return errors.New("it is writing one")
			}
			return err
		})
		if err != nil {
			return err
		}
		lines, err := logMark{}.said(m, snapshotMessage)
		if err := errors.Join(err, s.markSnapshots(lines)); err != nil {
			return err
		}
	}
	return nil
}

// snapshotMessage is logged when a member stops writing a snapshot.
var snapshotMessage = regexp.MustCompile(`"@message":"(took a snapshot|a snapshot is given up)"`)

// markSnapshots counts a member in the seconds in which it wrote a snapshot, given the lines of its
// log that match snapshotMessage.
func (s *stretch) markSnapshots(lines []map[string]any) error {
	writing := make([]int, len(s.snapshots))
	for _, line := range lines {
		at, err := time.Parse(time.RFC3339, fmt.Sprint(line["@timestamp"]))
		took, ok := line["took"].(float64)
		if err != nil || !ok {
			return fmt.Errorf("expected @timestamp and took in this line of a member's log: %v", line)
		}
		end := at.Sub(s.timeline.start)
		for i := range writing {
			if from := time.Duration(i) * time.Second; from < end && end-time.Duration(took) < from+time.Second {
				writing[i] = 1
			}
		}
	}
	for i := range writing {
		s.snapshots[i] += writing[i]
	}
	return nil
}
