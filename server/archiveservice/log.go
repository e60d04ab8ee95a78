package archiveservice

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// ReadLog implements ballastv1.ArchiveServiceServer. It is not paced, because it must keep up with
// the callers, and then reads from the log's cache.
func (s *Service) ReadLog(r *ballastv1.ReadLogRequest, stream grpc.ServerStreamingServer[ballastv1.ReadLogResponse]) error {
	return s.failed(stream.Context(), s.readLog(r, stream.Send))
}

func (s *Service) readLog(r *ballastv1.ReadLogRequest, send func(*ballastv1.ReadLogResponse) error) error {
	if err := s.admit(r.GetSource()); err != nil {
		return err
	}
	behind, snapshot := s.cfg.Behind(), s.cfg.Snapshots.NewestIndex()
	point, err := s.cfg.Machine.Point()
	if err != nil {
		return err
	}
	if err := s.checkPast(r, point); err != nil {
		return err
	}
	part := &ballastv1.ReadLogResponse{After: r.GetAfter()}
	if r.GetSkipToSnapshot() {
		part.After = max(part.After, min(snapshot, point.Index))
	}
	size := 0
	for index := part.After + 1; index <= point.Index; index++ {
		var entry raft.Log
		if err := s.getLog(index, &entry); errors.Is(err, raft.ErrLogNotFound) {
			return outcome.NotDone(codes.OutOfRange, fmt.Sprintf("this member no longer has index %d of the log", index))
		} else if err != nil {
			return err
		}
		part.Entries = append(part.Entries, &ballastv1.ArchiveLogEntry{Term: entry.Term, Type: uint32(entry.Type), Data: entry.Data})
		size += len(entry.Data) + entryOverhead
		if index == point.Index {
			part.LastSum = sumOf(&entry)
		} else if size >= partBytes {
			part.LastSum = sumOf(&entry)
			if err := send(part); err != nil {
				return err
			}
			part, size = &ballastv1.ReadLogResponse{After: index}, 0
		}
	}
	part.Point, part.SnapshotIndex, part.Behind = replay.PointOf(point).Proto(), snapshot, behind
	return send(part)
}

// getLog reads an entry of the log. If the log begins right after a snapshot, it gives raft an
// empty substitute for the snapshot's own entry, which must never reach an archive.
func (s *Service) getLog(index uint64, entry *raft.Log) error {
	if err := s.cfg.Log.GetLog(index, entry); err != nil {
		return err
	}
	first, err := s.cfg.Log.FirstIndex() // afterwards, because the log may have been cut meanwhile
	if err == nil && (first == 0 || index < first) {
		err = raft.ErrLogNotFound
	}
	return err
}

// entryOverhead is more than the bytes that a message needs for an entry, besides its data.
const entryOverhead = 32

// sumOf tells log entries of different histories apart. Commands contain the time in nanoseconds,
// and configurations the random incarnations of the members.
func sumOf(entry *raft.Log) []byte {
	sum := sha256.Sum256(entry.Data)
	return binary.LittleEndian.AppendUint64(sum[:16], entry.Term)
}

// checkPast returns an error unless the archive's end is a part of this member's past, as far as
// the member still has its log and its journal.
func (s *Service) checkPast(r *ballastv1.ReadLogRequest, now fsm.Point) error {
	if now.Index < r.GetAfter() {
		return outcome.Retryable("the archive goes to log index %d, and this member only to %d, so the member is behind; %s",
			r.GetAfter(), now.Index, otherHistoryAdvice)
	}
	var entry raft.Log
	known := len(r.GetAfterSum()) > 0 && s.getLog(r.GetAfter(), &entry) == nil
	if known && !bytes.Equal(sumOf(&entry), r.GetAfterSum()) {
		return otherHistory(fmt.Sprintf("they differ at log index %d", r.GetAfter()))
	}
	if at := replay.JournalPosition(archive.PositionOf(r.GetJournal())); !s.journalMayPass(at, now.Journal) {
		return otherHistory(fmt.Sprintf("their journals differ at or before entry %d", at.Sequence))
	}
	return nil
}

// journalMayPass returns false if the journal, which ends at end, certainly never had a position.
func (s *Service) journalMayPass(at, end journal.Position) bool {
	if at.Sequence >= end.Sequence {
		return at == end
	}
	next, err := s.cfg.Machine.ReadJournal(at.Sequence, 1)
	if err != nil { // expired, or still being fetched
		return true
	}
	_, err = fsm.FollowJournal(at, next)
	return err == nil
}
