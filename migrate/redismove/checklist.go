package redismove

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/render"
)

// Check is one thing that the mover has checked before a switch.
type Check struct {
	// Topic is balances, ids, writers, recharge, way back or clients.
	Topic  string `json:"topic"`
	Result Result `json:"result"`
	Detail string `json:"detail"`
}

// Result is the outcome of a Check.
type Result string

// Results. Only Blocks stops a switch. Accepted is a check that the operator has waived.
const (
	OK       Result = "ok"
	Warning  Result = "warning"
	Accepted Result = "accepted"
	Blocks   Result = "blocks"
)

// checklist collects the checks of one topic after the other.
type checklist struct {
	accepted []string
	topic    string
	checks   []Check
	// onlyScripts is the operator's word that no id is a claim.
	onlyScripts bool
	// rechargeStopped is the operator's word that the old auto-recharge is stopped and drained.
	rechargeStopped bool
	dryRun          bool
	sharded         bool
	// stopped means that the operator has already stopped the writes, so every scan costs downtime.
	stopped bool
	// other describes something in Redis that is neither a balance nor an id, if it has any.
	// unexplained does the same, but skips excluded keys, and ids that only their values show.
	other, unexplained string
}

func (l *checklist) add(result Result, format string, args ...any) {
	l.checks = append(l.checks, Check{l.topic, result, fmt.Sprintf(format, args...)})
}

// risk adds a finding that blocks the switch unless the operator has accepted it. The advice ends
// with the condition for accepting it.
func (l *checklist) risk(name, finding, advice string) {
	if slices.Contains(l.accepted, name) {
		l.add(Accepted, "%s", finding)
		return
	}
	l.add(Blocks, "%s. %s, switch with --accept %s", finding, advice, name)
}

// refusal adds the error of a check if it is a refusal, and returns any other error.
func (l *checklist) refusal(result Result, err error) error {
	if errors.As(err, new(refusalError)) {
		l.add(result, "%v", err)
		return nil
	}
	return err
}

// okIfEmpty adds a good result if the present topic has no other.
func (l *checklist) okIfEmpty(format string, args ...any) {
	if !slices.ContainsFunc(l.checks, func(c Check) bool { return c.Topic == l.topic }) {
		l.add(OK, format, args...)
	}
}

func (l *checklist) details(results ...Result) (details []string) {
	for _, c := range l.checks {
		if slices.Contains(results, c.Result) {
			details = append(details, c.Detail)
		}
	}
	return details
}

// checkSetup adds the checks that do not depend on the moment.
func (m *mover) checkSetup(ctx context.Context, l *checklist) (err error) {
	if err := m.connect(ctx); err != nil {
		return err
	}
	l.other, err = m.Book.OtherData(ctx, m.conn, m.servers.primary.info, func(page []string) ([]string, error) {
		return slices.DeleteFunc(page, m.IDs.Names), nil
	})
	if err == nil && l.other != "" && (!l.stopped || !m.othersExcluded) {
		l.unexplained, err = m.IDs.Unexplained(ctx, m.conn, m.servers.primary.info, m.Book)
		m.othersExcluded = err == nil && l.unexplained == ""
	}
	if err != nil {
		return err
	}
	for _, topic := range []struct {
		name  string
		check func(context.Context, *checklist) error
	}{
		{idsTopic, m.checkIDs},
		{writersTopic, m.checkWriters},
		{"recharge", m.checkRecharge},
		{"way back", m.checkWayBack},
		{"clients", m.checkClients},
	} {
		l.topic = topic.name
		if err := topic.check(ctx, l); err != nil {
			return err
		}
	}
	return nil
}

const (
	idsTopic     = "ids"
	writersTopic = "writers"
)

// warn says at the start what the operator would otherwise learn at the switch.
func (m *mover) warn(ctx context.Context) error {
	if !m.phase.copiesFromRedis() {
		return nil
	}
	l := &checklist{rechargeStopped: true} // it must run until the switch
	err := m.checkSetup(ctx, l)
	m.board.setWarnings(slices.Concat(m.keyWarnings(), l.details(Blocks, Warning)))
	return err
}

// checkAll runs the checklist of a switch, and refuses the switch if anything blocks it.
func (m *mover) checkAll(ctx context.Context, r *request) error {
	l := &checklist{accepted: r.Accept, onlyScripts: r.OnlyScripts, dryRun: r.DryRun, stopped: m.NoFence && !r.DryRun, topic: "balances"}
	l.rechargeStopped = r.RechargeStopped
	if err := errors.Join(m.checkBalances(ctx, l, r), m.checkSetup(ctx, l)); err != nil {
		return err
	}
	r.sharded = l.sharded
	if left := m.claimWait(r); left > longestClaimWait {
		l.topic = writersTopic
		l.add(Blocks, "the mover does not know how old its first ids are, so --claim-time would make the switch wait for %s. "+
			"Give a shorter time, or switch when that time has passed", left.Round(time.Second))
	}
	m.board.keepWarnings(l.checks)
	if r.DryRun && m.NoFence { // the switch itself checks this during its stop
		l.topic = writersTopic
		awaitQuiet, _ := m.quietness()
		if err := awaitQuiet(ctx); err == nil {
			l.add(OK, "no balance has changed for %s", quietTime)
		} else if err := l.refusal(Warning, err); err != nil {
			return err
		}
	}
	if r.DryRun { // the switch itself lists the ids in doubt after its stop
		l.topic, r.doubts = idsTopic, m.presentDoubts(!r.OnlyScripts)
		if doubts, _ := m.unsettled(r.doubts); len(doubts) > 0 {
			l.add(Warning, "%s in doubt", render.Count(len(doubts), "id is", "ids are"))
		}
	}
	first := func(c Check) int {
		return slices.IndexFunc(l.checks, func(other Check) bool { return other.Topic == c.Topic })
	}
	r.checks = slices.SortedStableFunc(slices.Values(l.checks), func(a, b Check) int { return first(a) - first(b) })
	for _, text := range l.details(Warning) {
		m.caution("%s", text)
	}
	if obstacles := l.details(Blocks); len(obstacles) > 0 {
		return refusef("%s", strings.Join(obstacles, ".\nAlso, "))
	}
	return nil
}
