package archiver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/archive"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// logIdleTimeout is how long a member may be silent before the log is read from another one.
	logIdleTimeout = 3 * time.Second
	// logObjectBytes is the size from which a log object is written, even without a point.
	logObjectBytes = 8 << 20
)

// shipLog uploads the committed log entries that the archive lacks.
func (s *session) shipLog(ctx context.Context) error {
	s.shipping.Lock()
	defer s.shipping.Unlock()
	read := func(skip bool) error {
		return s.members.try(ctx, func(service ballastv1.ArchiveServiceClient, source *ballastv1.ArchiveSource) error {
			return s.readLog(ctx, service, source, skip)
		})
	}
	err := read(s.progress().index == 0) // a new archive begins at the newest snapshot
	failures, allFailed := errors.AsType[noMemberError](err)
	switch {
	case allFailed && failures.has(codes.OutOfRange) && !failures.has(codes.Aborted):
		return read(true)
	case allFailed:
		answers, stale := s.rediscover(ctx)
		if errors.Is(stale, errStale) {
			return stale
		}
		s.checkOwnFolder(ctx, failures, logEnd(answers))
	}
	return err
}

// readLog uploads what one member has. With skip, it leaves out what the member's snapshot covers.
func (s *session) readLog(ctx context.Context, service ballastv1.ArchiveServiceClient, source *ballastv1.ArchiveSource, skip bool) error {
	asked, at := time.Now(), s.progress()
	c := newCall(ctx, logIdleTimeout)
	defer c.cancel(nil)
	stream, err := await(c, func() (grpc.ServerStreamingClient[ballastv1.ReadLogResponse], error) {
		return service.ReadLog(c, &ballastv1.ReadLogRequest{
			Source: source, After: at.index, AfterSum: at.sum, Journal: at.point.Journal.Proto(), SkipToSnapshot: skip,
		})
	})
	if err != nil {
		return err
	}
	object := logObject{after: at.index, last: at.index, records: s.records[:0]}
	defer func() { s.records = object.records }()
	for first := true; ; first = false {
		part, err := await(c, stream.Recv)
		if err != nil {
			return err
		}
		if err := s.storeSettings(ctx, s.unsaved); err != nil { // the member has accepted the folder
			return err
		}
		s.unsaved, s.lost = nil, ""
		if first && skip && part.GetAfter() > at.index {
			s.skipTo(part.GetAfter())
			object.after, object.last = part.GetAfter(), part.GetAfter()
		}
		if err := object.add(part); err != nil {
			return memberError{err}
		}
		if part.GetPoint() == nil && len(object.records) < logObjectBytes {
			continue
		}
		if err := s.writeLog(ctx, object); err != nil {
			return err
		}
		if part.GetPoint() != nil {
			_, _ = await(c, stream.Recv) // the end of the call, so that the member does not count it as cancelled
			return s.reached(part, asked)
		}
		object = logObject{after: object.last, last: object.last, records: object.records[:0]}
	}
}

// logObject collects the log entries after one index, up to another.
type logObject struct {
	after, last uint64
	records     []byte
	sum         []byte
	point       *archive.Point
}

func (o *logObject) add(part *ballastv1.ReadLogResponse) error {
	if part.GetAfter() != o.last {
		return fmt.Errorf("the member sent log entries that start after index %d, but they should start after index %d", part.GetAfter(), o.last)
	}
	for _, e := range part.GetEntries() {
		o.records = archive.Record{Tag: uint8(e.GetType()), Number: e.GetTerm(), Data: e.GetData()}.Append(o.records)
		o.last, o.sum = o.last+1, part.GetLastSum()
	}
	if part.GetPoint() == nil {
		return nil
	}
	if o.point = new(archive.PointOf(part.GetPoint())); o.point.Index != o.last {
		return fmt.Errorf("the member sent the log up to index %d, but described its state at a different index, %d", o.last, o.point.Index)
	}
	return nil
}

// writeLog uploads an object, unless it is empty.
func (s *session) writeLog(ctx context.Context, o logObject) error {
	if o.last == o.after {
		return nil
	}
	size, err := s.archive.WriteLog(ctx, o.after+1, o.last, o.records, o.sum, o.point)
	if err != nil {
		return err
	}
	s.uploaded(size)
	s.advance(func(at *progress) {
		at.index, at.sum, at.logBytes = o.last, o.sum, at.logBytes+uint64(len(o.records))
		at.based = at.based || o.after == 0 // the empty state is a base
		at.written = append(at.written, archive.NewLog(o.after+1, o.last, o.point).Name())
	})
	return nil
}

// skipTo continues the log after a later index. It is of no use until there is a base from there.
func (s *session) skipTo(index uint64) {
	if before := s.progress(); before.index > 0 {
		s.cfg.Logger.Error("the archive has a gap, because the members no longer have that part of the log; you cannot restore to a "+
			"moment in the gap",
			"after", before.point.Moment().String(), "first_index", before.index+1, "last_index", index)
		s.change(func(status *Status) { status.Gap = time.Now() })
	}
	s.advance(func(at *progress) { at.index, at.sum, at.from, at.based = index, nil, index, false })
}

// reached notes that the archive has all that a member had when it was asked.
func (s *session) reached(last *ballastv1.ReadLogResponse, asked time.Time) error {
	point := archive.PointOf(last.GetPoint())
	if !s.progress().matched {
		s.setPredecessor("")
	}
	s.advance(func(at *progress) {
		at.point, at.snapshot = point, last.GetSnapshotIndex()
		at.matched = true
	})
	if why := last.GetBehind(); why != "" {
		return memberError{errors.New("everything that this member has is archived, but it " + why)}
	}
	s.advance(func(at *progress) { // in one step, because upkeep may find the base lost meanwhile
		if at.based {
			s.change(func(status *Status) { status.Complete, status.Sequence = asked, point.Journal.Sequence })
		}
	})
	return nil
}
