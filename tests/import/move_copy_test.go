package importtest

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/testing/procstat"
	"github.com/ballastdb/ballast/internal/testing/slow"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var (
	copyRate = flag.Int("copy-rate", 5000, "changes a second in TestRedisCopyKeepsUp")
	copyTime = flag.Duration("copy-time", time.Minute, "for how long it makes them")
)

// acknowledgement is the newest entry of a call, and when Ballast answered.
type acknowledgement struct {
	entry uint64
	at    time.Time
}

// After the switch, Ballast takes changes with ids at a steady rate. The lag is the time from
// Ballast's answer until Redis has the entry, as a reader of Redis sees it.
func TestRedisCopyKeepsUp(t *testing.T) {
	slow.Test(t)
	const accounts, callsPerSecond = 2000, 100
	s := newShopWith(t, 1)
	fill := "MSET paid:old 1"
	for i := range accounts {
		fill += fmt.Sprint(" credit:c", i, " 0")
	}
	s.primary.Do(t, fill, "SADD charged old")
	s.follow("--ids 'paid:*,charged'")
	s.says("redis move switch --claim-time 0", 0, "go:")

	calls, perCall := int(copyTime.Seconds()*callsPerSecond), *copyRate/callsPerSecond
	acknowledged := make(chan acknowledgement, calls)
	before, err := procstat.Of([]int{s.mover.PID()})
	s.check(err)
	started := time.Now()
	var load sync.WaitGroup
	defer load.Wait()
	load.Go(func() {
		var open sync.WaitGroup
		for call := 0; call < calls && !t.Failed(); call++ {
			time.Sleep(time.Until(started.Add(time.Duration(call) * time.Second / callsPerSecond)))
			var ops []*ballastv1.Operation
			for n := call * perCall; n < (call+1)*perCall; n++ {
				ops = append(ops, client.NewCredit(fmt.Sprint("c", n%accounts), 1, client.ID(fmt.Sprint("paid:", n))))
			}
			open.Go(func() {
				results, err := s.client.Submit(t.Context(), ops...)
				if err != nil {
					t.Error(err)
					return
				}
				acknowledged <- acknowledgement{results[len(results)-1].GetSequence(), time.Now()}
			})
		}
		open.Wait()
		close(acknowledged)
	})

	var lags []time.Duration
	var memory [4]int64 // the mover's most in each quarter
	conn, copied := s.dial(s.primary.Address), uint64(0)
	for a := range acknowledged {
		for copied < a.entry && time.Since(a.at) < patience && !t.Failed() {
			var err error
			if copied, err = redis.Uint64(conn.Do("HGET", "ballast-move:usd:state", "entry")); err != nil {
				t.Error(err)
			}
			time.Sleep(2 * time.Millisecond)
		}
		if quarter := len(lags) * len(memory) / calls; len(lags)%callsPerSecond == 0 {
			used, err := procstat.MemoryOf(s.mover.PID())
			s.check(err)
			memory[quarter] = max(memory[quarter], used.Anonymous)
		}
		lags = append(lags, time.Since(a.at))
	}
	changes, took := calls*perCall, time.Since(started)
	after, err := procstat.Of([]int{s.mover.PID()})
	s.check(err)
	t.Logf("the mover has used %s of CPU for each change", after.Minus(before).CPU/time.Duration(changes))
	s.agrees()
	s.answers("GET credit:c0", strconv.Itoa((changes+accounts-1)/accounts))
	s.answers("DBSIZE", strconv.Itoa(changes+accounts+4)) // the two old ids, and the mover's keys
	slices.Sort(lags)
	var quarters []string
	for _, used := range memory {
		quarters = append(quarters, render.Bytes(uint64(used)))
	}
	worst := lags[len(lags)-1]
	t.Logf("%d changes at %.0f a second: lag %s at the median, %s at most; the mover's memory by quarter %q", changes,
		float64(changes)/took.Seconds(), lags[len(lags)/2].Round(time.Millisecond), worst.Round(time.Millisecond), quarters)
	if worst >= time.Second || memory[3] > memory[1]*5/4 {
		t.Error("the copy lags by a second, or the mover's memory grows")
	}
}
