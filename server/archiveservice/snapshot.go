package archiveservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/stall"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/snapshots"
)

const (
	// maxPages is how many pages one request may ask for.
	maxPages = partBytes / page.Size
	// listPart is how many pages one message lists.
	listPart = 16384
	// paceBytes is how much is paced at a time, as for a backup.
	paceBytes = 128 << 10
	// stallTimeout is how long an archiver may keep a snapshot open without reading it. The slowest
	// upload of a blob that the archiver accepts from S3 takes 52 s.
	stallTimeout = 90 * time.Second
)

type snapshotStream = grpc.BidiStreamingServer[ballastv1.ReadSnapshotRequest, ballastv1.ReadSnapshotResponse]

// ReadSnapshot implements ballastv1.ArchiveServiceServer. It uses the pace of all bulk data that
// this member sends, so it slows down for callers.
func (s *Service) ReadSnapshot(stream snapshotStream) error {
	return s.failed(stream.Context(), s.readSnapshot(timedStream{stream}))
}

// timedStream fails if the archiver stalls. An open snapshot keeps its files and the whole journal,
// so an archiver whose folder hangs would fill this member's disk. After a failure the call must
// end, which also ends the step that is still waiting.
type timedStream struct{ snapshotStream }

func (s timedStream) Recv() (*ballastv1.ReadSnapshotRequest, error) {
	r := &ballastv1.ReadSnapshotRequest{}
	if err := unlessStalled(func() error { return s.RecvMsg(r) }); err != nil {
		return nil, err
	}
	return r, nil
}

func (s timedStream) Send(answer *ballastv1.ReadSnapshotResponse) error {
	return unlessStalled(func() error { return s.SendMsg(answer) })
}

func unlessStalled(step func() error) error {
	err := stall.Limit(stallTimeout, step)
	if errors.Is(err, stall.ErrStalled) {
		return fmt.Errorf("the archiver has stalled for %v: check the storage that it writes to", stallTimeout)
	}
	return err
}

func (s *Service) readSnapshot(stream snapshotStream) error {
	r, err := stream.Recv()
	if err != nil {
		return err
	}
	if err := s.admit(r.GetSource()); err != nil {
		return err
	}
	entries := s.cfg.Machine.KeepJournal() // first, because the journal must reach back to the snapshot
	defer entries.Close()
	if least := max(r.GetLeastIndex(), 1); s.cfg.Snapshots.NewestIndex() < least {
		return outcome.Retryable("this member has no snapshot of index %d or later yet", least)
	}
	snapshot, err := s.cfg.Snapshots.Export()
	if err != nil || snapshot == nil {
		return cmp.Or(err, errors.New("it has no snapshot"))
	}
	defer snapshot.Close()
	s.cfg.Logger.Info("an archiver reads a snapshot", "by", access.Caller(stream.Context()))
	if err := describe(snapshot, stream.Send); err != nil {
		return err
	}
	for {
		if r, err = stream.Recv(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		var answer *ballastv1.ReadSnapshotResponse
		if len(r.GetPages()) > 0 {
			answer, err = readPages(snapshot, r.GetPages())
		} else {
			answer, err = readEntries(entries, r)
		}
		if err != nil {
			return err
		}
		if err := s.pace(stream.Context(), len(answer.Pages)*page.Size+len(answer.Entries)); err != nil {
			return err
		}
		if err := stream.Send(answer); err != nil {
			return err
		}
	}
}

// pace waits until so many bytes may be sent. It fails once the member stops or is found corrupt.
func (s *Service) pace(ctx context.Context, bytes int) error {
	for ; bytes > 0; bytes -= paceBytes {
		if err := s.cfg.Pace(ctx, min(bytes, paceBytes)); err != nil {
			return err
		}
	}
	if failure := s.cfg.Gate.Pass(); failure != nil {
		return failure
	}
	return nil
}

// describe sends the description of the snapshot and its list of pages.
func describe(snapshot *snapshots.Export, send func(*ballastv1.ReadSnapshotResponse) error) error {
	state, err := fsm.NewCopy(snapshot.Meta())
	if err != nil {
		return err
	}
	part := &ballastv1.ReadSnapshotResponse{
		Point: replay.PointOf(state.Point()).Proto(), Meta: snapshot.Meta(), JournalBegin: replay.PositionOf(state.Begin()).Proto(),
		PageCount: uint64(snapshot.Describe().Pages),
	}
	err = snapshot.List(func(id page.ID, index, checksum uint64) (err error) {
		if len(part.List) == listPart {
			err, part = send(part), &ballastv1.ReadSnapshotResponse{}
		}
		part.List = append(part.List, &ballastv1.ArchivePage{Table: uint32(id.Table), Number: id.Number, Index: index, Checksum: checksum})
		return err
	})
	if err != nil {
		return err
	}
	return send(part)
}

func readPages(snapshot *snapshots.Export, wanted []*ballastv1.ArchivePage) (*ballastv1.ReadSnapshotResponse, error) {
	if len(wanted) > maxPages {
		return nil, outcome.Invalid("pages: want at most %d, found %d", maxPages, len(wanted))
	}
	answer := &ballastv1.ReadSnapshotResponse{}
	for _, p := range wanted {
		if p.GetTable() > math.MaxUint8 {
			return nil, outcome.Invalid("table: want at most %d, found %d", math.MaxUint8, p.GetTable())
		}
		data, err := snapshot.Page(page.ID{Table: uint8(p.GetTable()), Number: p.GetNumber()})
		if err != nil {
			return nil, err
		}
		answer.Pages = append(answer.Pages, data)
	}
	return answer, nil
}

func readEntries(from *fsm.KeptJournal, r *ballastv1.ReadSnapshotRequest) (*ballastv1.ReadSnapshotResponse, error) {
	after := replay.JournalPosition(archive.PositionOf(r.GetJournalAfter()))
	entries, err := from.Read(after.Sequence, int(min(r.GetJournalBytes(), partBytes)))
	if err != nil {
		return nil, fmt.Errorf("cannot read the journal after entry %d: %w", after.Sequence, err)
	}
	end, err := fsm.FollowJournal(after, entries)
	if err != nil {
		return nil, otherHistory(fmt.Sprintf("their journals differ at or before entry %d", after.Sequence))
	}
	return &ballastv1.ReadSnapshotResponse{Entries: entries, EntriesEnd: replay.PositionOf(end).Proto()}, nil
}
