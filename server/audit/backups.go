package audit

import (
	"math"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// LastBackup returns when the newest successful backup began, in Unix nanoseconds, or 0 if the log
// has none. It returns nil if the log could not be read.
func (l *Log) LastBackup() *int64 { return l.lastBackup.Load() }

func (l *Log) findBackup() {
	all, err := l.Newest(math.MaxInt, time.Time{})
	if err != nil { // an unreadable audit log must not keep a member from starting
		return
	}
	l.lastBackup.Store(new(int64))
	for _, e := range slices.Backward(all) {
		l.noteBackup(e)
	}
}

func (l *Log) noteBackup(e Entry) {
	if e.Call == ballastv1.OperatorService_Backup_FullMethodName && e.Outcome == codes.OK.String() {
		l.lastBackup.Store(new(e.Time.UnixNano()))
	}
}
