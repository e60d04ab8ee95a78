package main

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/fsm"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// submitMany submits n operations that must take effect.
func submitMany(t *testing.T, m *servertest.Member, n int, op func(i int) *ballastv1.Operation) {
	t.Helper()
	for first := 0; first < n; first += 500 {
		var ops []*ballastv1.Operation
		for i := first; i < min(first+500, n); i++ {
			ops = append(ops, m.Stamped(op(i)))
		}
		m.Submit(t, strings.TrimSpace(strings.Repeat("APPLIED ", len(ops))), ops...)
	}
}

func TestExportOfAnOldDayEndsAfterItsLateEntries(t *testing.T) {
	const grants = 100
	m := servertest.NewForBulk(t)
	m.RaiseVersion(t, fsm.SupportedVersion)
	m.Open(t, "ann")
	submitMany(t, m, grants, func(i int) *ballastv1.Operation {
		return fakes.Op(fmt.Sprint("open-", i), &ballastv1.CreateAccount{Account: fmt.Sprint("c", i), Ledger: "usd"})
	})
	submitMany(t, m, grants, func(i int) *ballastv1.Operation {
		return fakes.Op(fmt.Sprint("grant-", i), &ballastv1.CreateGrant{Account: fmt.Sprint("c", i), Amount: 7, ExpiresIn: int64(time.Hour)})
	})
	day := m.Now.UTC().Format(time.DateOnly)
	// The first five calls each write some of the expiries, between entries of later days.
	for call := range 10 {
		m.Now = m.Now.Add(24 * time.Hour)
		submitMany(t, m, 50, func(i int) *ballastv1.Operation { return fakes.Credit(fmt.Sprint("later-", call, "-", i), "ann", 1) })
	}
	var sent atomic.Int64
	s := &session{t: t, endpoint: m.Listen(t, grpc.ChainStreamInterceptor(
		func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			return handle(server, countedEntries{stream, &sent})
		}))}
	all := int64(m.Fsm.Head().Sequence)
	for by, want := range map[string]int64{"booking": all - 5*50, "event-time": all} {
		r := s.run("export", "entries", "-", "--day", day, "--by", by)
		if n := strings.Count(r.out, "grant_expired"); n != grants || strings.Contains(r.out, "later-") {
			t.Errorf("by %s: %d of %d expiries: %+v", by, n, grants, r)
		}
		if got := sent.Swap(0); got != want {
			t.Errorf("by %s: the member has sent %d of %d entries, want %d", by, got, all, want)
		}
	}
}

// countedEntries counts the entries that an export sends.
type countedEntries struct {
	grpc.ServerStream
	sent *atomic.Int64
}

func (c countedEntries) SendMsg(m any) error {
	piece, _ := m.(*ballastv1.ExportEntriesResponse)
	c.sent.Add(int64(len(piece.GetEntries())))
	return c.ServerStream.SendMsg(m)
}
