package audit

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/vfs"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var must = testcheck.Must

func open(t *testing.T, fsys vfs.FS) *Log {
	t.Helper()
	l, err := Open(fsys, "/audit")
	must(t, err)
	return l
}

func newest(t *testing.T, l *Log, limit int) []Entry {
	t.Helper()
	list, err := l.Newest(limit, time.Time{})
	must(t, err)
	return list
}

func recorder(l *Log) *Recorder {
	return NewRecorder(Config{
		Log: l, By: func(context.Context) string {
			return "operator alice"
		}, Clock: func() time.Time { return time.Unix(7, 0) }, Logger: hclog.NewNullLogger(),
	})
}

type serverStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (s serverStream) Context() context.Context { return s.ctx }

// Every call that needs an operator is audited, except those listed here, which change nothing. A
// new call must be listed or audited, so it cannot be forgotten.
func TestEveryCallOfOperatorsLeavesALine(t *testing.T) {
	looks := map[string]bool{
		"GetAudit": true, "Examine": true, "ListTokens": true, "GetRedisScripts": true,
		"GetPrecautions": true, "ListHistoryHoles": true, "GetHistoryLoss": true, "GetDailyLimit": true,
	}
	audited := 0
	for method, rule := range access.Rules() {
		l := open(t, vfs.NewMem())
		r := recorder(l)
		refused := status.Error(codes.FailedPrecondition, "not now")
		_, err := r.unary(t.Context(), &ballastv1.RemoveMemberRequest{Name: "node-7", Force: true}, &grpc.UnaryServerInfo{FullMethod: method},
			func(context.Context, any) (any, error) {
				if list := newest(t, l, 9); rule.Audited() && (len(list) != 1 || list[0].Outcome != begun) {
					t.Errorf("%s began before it was noted: %v", method, list)
				}
				return nil, refused
			})
		if !errors.Is(err, refused) {
			t.Errorf("%s: %v", method, err)
		}
		must(t, r.stream(nil, serverStream{ctx: t.Context()}, &grpc.StreamServerInfo{FullMethod: method},
			func(any, grpc.ServerStream) error { return nil }))
		list := newest(t, l, 9)
		if rule.Least != tlsauth.Operator || looks[path.Base(method)] {
			if len(list) != 0 {
				t.Errorf("%s left %v", method, list)
			}
			continue
		}
		audited++
		if len(list) != 2 || list[0].Call != method || list[0].Outcome != "OK" {
			t.Fatalf("%s left %+v", method, list)
		}
		e := list[1]
		if e.By != "operator alice" || e.Outcome != "FailedPrecondition" || e.Error != "not now" || !e.Time.Equal(time.Unix(7, 0)) ||
			!strings.Contains(e.Request, "node-7") {
			t.Errorf("%s left %+v", method, e)
		}
	}
	if audited < 8 {
		t.Errorf("only %d calls are audited", audited)
	}
}

// However much is written, the log stays bounded and has the newest lines.
func TestLogIsBounded(t *testing.T) {
	m := vfs.NewMem()
	l := open(t, m)
	long := strings.Repeat("x", 5000)
	const lines = 6000
	for i := range lines {
		must(t, l.Append(Entry{ID: fmt.Sprint(i), Time: time.Unix(0, int64(i)), Request: long}))
	}
	if used := m.Used(); used > (olderFiles+1)*maxFileBytes || used < olderFiles*maxFileBytes/2 {
		t.Errorf("%d bytes", used)
	}
	list := newest(t, l, MaxEntries)
	if len(list) != MaxEntries || list[0].ID != fmt.Sprint(lines-1) || list[999].ID != fmt.Sprint(lines-1000) {
		t.Errorf("%d entries from %s", len(list), list[0].ID)
	}
	next, err := l.Newest(2, list[999].Time)
	must(t, err)
	if len(next) != 2 || next[0].ID != fmt.Sprint(lines-1001) {
		t.Errorf("the next page has %v", next)
	}
}

// Lines written before a fault or a power cut are complete afterwards, and so are later ones.
func TestLogFaults(t *testing.T) {
	long.Sweep(t)
	for _, fault := range []vfs.Fault{vfs.Fail, vfs.FailPersisted, vfs.PowerCut} {
		for at := range 12 {
			m := vfs.NewMem()
			l := open(t, m)
			must(t, m.SyncDir("/"))
			must(t, l.Append(Entry{ID: "before"}))
			calls := 0
			m.Inject(func(vfs.Op) vfs.Fault {
				calls++
				if calls == at+1 {
					return fault
				}
				return vfs.None
			})
			var sure []string
			for i := range 4 {
				if id := fmt.Sprint(i); l.Append(Entry{ID: id}) == nil {
					sure = append(sure, id)
				}
			}
			for seed := range vfs.Seeds(4) {
				after := open(t, m.Crash(seed))
				must(t, after.Append(Entry{ID: "after"}))
				found := map[string]bool{}
				for _, e := range newest(t, after, 99) {
					found[e.ID] = true
				}
				for _, id := range append(sure, "before", "after") {
					// A failed sync loses everything that was not synced, including earlier calls
					// whose errors were reported.
					if !found[id] {
						t.Errorf("fault %v at call %d, seed %d: %s is lost of %v", fault, at, seed, id, found)
					}
				}
			}
		}
	}
}

// Readers skip a line that a crash cut short, but not the lines after it.
func TestTornLine(t *testing.T) {
	m := vfs.NewMem()
	l := open(t, m)
	must(t, l.Append(Entry{ID: "a"}))
	must(t, l.Append(Entry{ID: "b"}))
	f, err := m.OpenFile("/audit/"+fileName, 2, 0)
	must(t, err)
	size, err := f.Size()
	must(t, err)
	must(t, f.Truncate(size-4))
	must(t, l.Append(Entry{ID: "c"}))
	if list := newest(t, l, 9); len(list) != 2 || list[0].ID != "c" || list[1].ID != "a" {
		t.Errorf("%+v", list)
	}
}

// SendMsg implements grpc.ServerStream.
func (serverStream) SendMsg(any) error { return nil }

// RecvMsg implements grpc.ServerStream.
func (serverStream) RecvMsg(m any) error {
	m.(*ballastv1.ReadLogRequest).After = 42
	return nil
}

// An archiver asks every second. Each caller and kind of call gets a line an hour, before any data.
func TestCopiesLeaveALineAnHour(t *testing.T) {
	const readLog, readSnapshot = ballastv1.ArchiveService_ReadLog_FullMethodName, ballastv1.ArchiveService_ReadSnapshot_FullMethodName
	l := open(t, vfs.NewMem())
	r, now, caller := recorder(l), time.Unix(7, 0), ""
	r.cfg.Clock = func() time.Time { return now }
	r.cfg.By = func(context.Context) string { return caller }
	for i, step := range []struct {
		after        time.Duration
		caller, call string
		sends        bool
		lines        int
	}{
		{0, "archiver a", readLog, false, 0},
		{time.Second, "archiver a", readLog, true, 1},
		{time.Second, "archiver a", readLog, true, 1},
		{0, "operator b", readLog, true, 2},
		{0, "archiver a", readSnapshot, true, 3},
		{59 * time.Minute, "archiver a", readLog, true, 3},
		{time.Minute, "archiver a", readLog, true, 4},
	} {
		now, caller = now.Add(step.after), step.caller
		must(t, r.stream(nil, serverStream{ctx: t.Context()}, &grpc.StreamServerInfo{FullMethod: step.call},
			func(_ any, stream grpc.ServerStream) error {
				must(t, stream.RecvMsg(&ballastv1.ReadLogRequest{}))
				if step.sends {
					must(t, errors.Join(stream.SendMsg(nil), stream.SendMsg(nil)))
				}
				if list := newest(t, l, 9); len(list) != step.lines {
					t.Fatalf("step %d: want %d lines, found %+v", i, step.lines, list)
				}
				return nil
			}))
	}
	if e := newest(t, l, 1)[0]; e.By != "archiver a" || e.Call != readLog || e.Outcome != "OK" || !strings.Contains(e.Request, "42") {
		t.Errorf("%+v", e)
	}
}

func TestTheLastBackupSurvivesARestart(t *testing.T) {
	dir := t.TempDir()
	l, err := Open(vfs.OS{}, dir)
	must(t, err)
	if at := *l.LastBackup(); at != 0 {
		t.Errorf("an empty log has a backup at %d", at)
	}
	for i, outcome := range []string{"OK", "OK", "Unavailable", begun} {
		must(t, l.Append(Entry{Time: time.Unix(0, int64(i+1)), Call: ballastv1.OperatorService_Backup_FullMethodName, Outcome: outcome}))
	}
	must(t, l.Append(Entry{Time: time.Unix(0, 9), Call: ballastv1.OperatorService_TakeSnapshot_FullMethodName, Outcome: "OK"}))
	reopened, err := Open(vfs.OS{}, dir)
	must(t, err)
	if before, after := *l.LastBackup(), *reopened.LastBackup(); before != 2 || after != 2 {
		t.Errorf("the last backup is at %d, and after a restart at %d; want 2", before, after)
	}
}
