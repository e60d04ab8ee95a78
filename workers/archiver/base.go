package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// baseIdleTimeout is how long a member may be silent while it sends a snapshot, which is paced.
	baseIdleTimeout = time.Minute
	// A pack has up to packPages pages, 4 MiB, which are requested requestPages at a time.
	packPages, requestPages = 256, 64
	// A piece of the journal has about pieceBytes, which are requested requestBytes at a time.
	pieceBytes, requestBytes = 4 << 20, 1 << 20
	// sparse: if less than one page in so many of a pack is still needed, those are uploaded again.
	// Otherwise a few old pages would keep whole packs alive, and restores would have to read them.
	sparse = 4
	// labelsTable is the number of the state's table of labels.
	labelsTable = 46
	// uploads is how many blobs are uploaded at once.
	uploads = 4
)

// errBehind is the failure of a member that lacks a part of what the archive has.
var errBehind = errors.New("the member's log ends earlier than the archived log")

// writeBase uploads a member's newest snapshot and its journal. It uses the blobs of the previous
// base again, and those that an interrupted upload left. If the snapshot is from before the index
// reach, the base gets a tail.
func (s *session) writeBase(ctx context.Context, catalog *archive.Catalog, previous *archive.Base, reach uint64) error {
	at := s.progress()
	least := max(at.from, at.snapshot, previous.Snapshot().Index)
	if previous.Key != s.cfg.Keys.Fingerprint() {
		previous = &archive.Base{}
	}
	base := &archive.Base{Key: s.cfg.Keys.Fingerprint()}
	if least > 0 { // otherwise the members have no snapshot
		err := s.members.try(ctx, func(service ballastv1.ArchiveServiceClient, source *ballastv1.ArchiveSource) (err error) {
			u := &upload{session: s, previous: previous, blobs: catalog.Blobs}
			base, err = u.run(ctx, service, &ballastv1.ReadSnapshotRequest{Source: source, LeastIndex: least})
			return err
		})
		if err != nil {
			return err
		}
	}
	if base.Point.Index < reach {
		if err := s.addTail(ctx, base); err != nil {
			return err
		}
	}
	// The log must reach the base. Otherwise a restart would continue after it, and leave a gap.
	if s.progress().index < base.Point.Index {
		if err := s.shipLog(ctx); s.progress().index < base.Point.Index {
			return cmp.Or(err, errors.New("the member that sends the log has not reached the snapshot yet"))
		}
	}
	size, err := s.archive.WriteBase(ctx, base)
	if err != nil {
		return err
	}
	s.uploaded(size)
	s.advance(func(at *progress) {
		at.base, at.logBytes, at.based = base.Point.Moment(), 0, at.based || base.Point.Index >= at.from
	})
	s.cfg.Logger.Info("a base is complete", "index", base.Point.Index, "moment", base.Point.Moment().String(), "pages", len(base.Pages))
	return nil
}

// upload copies the blobs of one base from one member.
type upload struct {
	*session
	previous *archive.Base
	// blobs has those that are in the store. started has those that this upload has begun to write.
	blobs   map[string]time.Time
	started []string
	writes  *errgroup.Group

	call   call
	stream grpc.BidiStreamingClient[ballastv1.ReadSnapshotRequest, ballastv1.ReadSnapshotResponse]
	base   archive.Base
}

// run returns the base once all its blobs are stored.
func (u *upload) run(
	ctx context.Context, service ballastv1.ArchiveServiceClient, open *ballastv1.ReadSnapshotRequest,
) (*archive.Base, error) {
	u.writes, ctx = errgroup.WithContext(ctx)
	u.writes.SetLimit(uploads)
	u.call = newCall(ctx, baseIdleTimeout)
	defer u.call.cancel(nil)
	err := u.copy(ctx, service, open)
	if failed := u.writes.Wait(); failed != nil { // it has ended the call too
		return nil, failed
	}
	for _, name := range u.started {
		u.blobs[name] = time.Now()
	}
	return &u.base, err
}

func (u *upload) copy(ctx context.Context, service ballastv1.ArchiveServiceClient, open *ballastv1.ReadSnapshotRequest) error {
	first, err := await(u.call, func() (_ *ballastv1.ReadSnapshotResponse, err error) {
		if u.stream, err = service.ReadSnapshot(u.call); err != nil {
			return nil, err
		}
		return u.exchange(open)
	})
	if err != nil {
		return err
	}
	u.base = archive.Base{Point: archive.PointOf(first.GetPoint()), Meta: first.GetMeta(), Key: u.cfg.Keys.Fingerprint()}
	list := first.GetList()
	for uint64(len(list)) < first.GetPageCount() {
		part, err := await(u.call, u.stream.Recv)
		if err != nil {
			return err
		}
		list = append(list, part.GetList()...)
	}
	if err := u.pages(ctx, list); err != nil {
		return err
	}
	if err := u.journal(ctx, archive.PositionOf(first.GetJournalBegin())); err != nil {
		return err
	}
	_ = u.stream.CloseSend()            // it never fails
	_, _ = await(u.call, u.stream.Recv) // the end of the call
	return nil
}

func (u *upload) exchange(r *ballastv1.ReadSnapshotRequest) (*ballastv1.ReadSnapshotResponse, error) {
	_ = u.stream.Send(r) // if it fails, Recv says why
	return u.stream.Recv()
}

func (u *upload) ask(r *ballastv1.ReadSnapshotRequest) (*ballastv1.ReadSnapshotResponse, error) {
	return await(u.call, func() (*ballastv1.ReadSnapshotResponse, error) { return u.exchange(r) })
}

func (u *upload) stored(blob string) bool { return !u.blobs[blob].IsZero() }

// store begins to write a blob unless it is stored already, and returns its name.
func (u *upload) store(ctx context.Context, folder string, content []byte) string {
	name := u.archive.BlobName(folder, content)
	if !u.stored(name) {
		u.started = append(u.started, name)
		u.writes.Go(func() error {
			return panics.Catch(func() error {
				size, err := u.archive.WriteBlob(ctx, name, content)
				if err == nil {
					u.uploaded(size)
				}
				return err
			})
		})
	}
	return name
}

// pages fills in the base's pages and packs, and uploads the pages that no usable pack has.
func (u *upload) pages(ctx context.Context, list []*ballastv1.ArchivePage) error {
	for _, p := range list {
		u.base.Pages = append(u.base.Pages, archive.Page{
			Table: uint8(p.GetTable()), Number: p.GetNumber(), Index: p.GetIndex(), Checksum: p.GetChecksum(),
		})
	}
	for places := range slices.Chunk(u.reusePacks(), packPages) {
		var content []byte
		for some := range slices.Chunk(places, requestPages) {
			request := &ballastv1.ReadSnapshotRequest{}
			for _, place := range some {
				request.Pages = append(request.Pages, list[place])
			}
			answer, err := u.ask(request)
			if err != nil {
				return err
			}
			if len(answer.GetPages()) != len(some) {
				return memberError{fmt.Errorf("it sent %d pages, expected %d", len(answer.GetPages()), len(some))}
			}
			for i, place := range some {
				p := &u.base.Pages[place]
				p.Pack, content = len(u.base.Packs), archive.Record{Tag: p.Table, Number: p.Number, Data: answer.Pages[i]}.Append(content)
			}
		}
		u.base.Packs = append(u.base.Packs, archive.Pack{Name: u.store(ctx, archive.PagesFolder, content), Pages: len(places)})
	}
	return nil
}

// reusePacks assigns unchanged pages to their earlier packs. It returns the places of the others.
// A pack with an outdated page of labels is not used again, because retention could otherwise never
// delete an erased value.
func (u *upload) reusePacks() (wanted []int) {
	packOf := make(map[archive.Page]int, len(u.previous.Pages))
	for _, p := range u.previous.Pages {
		pack := p.Pack
		p.Pack = 0
		packOf[p] = pack
	}
	unchanged := make([][]int, len(u.previous.Packs))
	for place, p := range u.base.Pages {
		if pack, ok := packOf[p]; ok {
			unchanged[pack] = append(unchanged[pack], place)
			delete(packOf, p)
		} else {
			wanted = append(wanted, place)
		}
	}
	hasOldLabels := make([]bool, len(u.previous.Packs))
	for outdated, pack := range packOf {
		hasOldLabels[pack] = hasOldLabels[pack] || outdated.Table == labelsTable
	}
	for i, pack := range u.previous.Packs {
		if len(unchanged[i])*sparse < pack.Pages || hasOldLabels[i] || !u.stored(pack.Name) {
			wanted = append(wanted, unchanged[i]...)
			continue
		}
		for _, place := range unchanged[i] {
			u.base.Pages[place].Pack = len(u.base.Packs)
		}
		u.base.Packs = append(u.base.Packs, pack)
	}
	slices.Sort(wanted)
	return wanted
}

// journal fills in the base's journal from a position on, and uploads what no earlier piece has.
func (u *upload) journal(ctx context.Context, at archive.Position) error {
	end := u.base.Point.Journal
	for _, piece := range u.previous.Journal {
		if piece.To.Sequence <= at.Sequence || piece.To.Sequence > end.Sequence || !u.stored(piece.Name) {
			continue
		}
		if piece.From.Sequence > at.Sequence {
			if err := u.entries(ctx, at, piece.From); err != nil {
				return err
			}
		}
		u.base.Journal, at = append(u.base.Journal, piece), piece.To
	}
	return u.entries(ctx, at, end)
}

// entries uploads the journal between two positions.
func (u *upload) entries(ctx context.Context, at, to archive.Position) error {
	for at.Bytes < to.Bytes {
		piece := archive.Piece{From: at}
		content := make([]byte, 0, min(to.Bytes-at.Bytes, pieceBytes+requestBytes/2))
		for at.Bytes < to.Bytes && len(content) < pieceBytes-requestBytes/2 {
			answer, err := u.ask(&ballastv1.ReadSnapshotRequest{
				JournalAfter: at.Proto(), JournalBytes: uint32(min(to.Bytes-at.Bytes, requestBytes)),
			})
			if err != nil {
				return err
			}
			if len(answer.GetEntries()) == 0 {
				return memberError{fmt.Errorf("the member's journal ends at entry %d, expected %d", at.Sequence, to.Sequence)}
			}
			content, at = append(content, answer.GetEntries()...), archive.PositionOf(answer.GetEntriesEnd())
		}
		piece.Name, piece.To = u.store(ctx, archive.JournalFolder, content), at
		u.base.Journal = append(u.base.Journal, piece)
	}
	if at != to {
		return memberError{fmt.Errorf("the member's journal differs from the archive's journal at or before entry %d", to.Sequence)}
	}
	return nil
}
