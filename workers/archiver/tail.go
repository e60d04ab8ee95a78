package archiver

import (
	"context"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/archive"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// addTail moves a base forward to the present, with a copy of the log after its snapshot. After a
// change of keys, the archive has that log only for the old ones.
func (s *session) addTail(ctx context.Context, base *archive.Base) error {
	return s.members.try(ctx, func(service ballastv1.ArchiveServiceClient, source *ballastv1.ArchiveSource) error {
		c := newCall(ctx, logIdleTimeout)
		defer c.cancel(nil)
		least := s.progress().index
		stream, err := await(c, func() (grpc.ServerStreamingClient[ballastv1.ReadLogResponse], error) {
			return service.ReadLog(c, &ballastv1.ReadLogRequest{Source: source, After: base.Point.Index, Journal: base.Point.Journal.Proto()})
		})
		if err != nil {
			return err
		}
		tail := &archive.Tail{After: base.Point}
		for piece := (logObject{last: base.Point.Index}); ; {
			part, err := await(c, stream.Recv)
			if err != nil {
				return err
			}
			if err := piece.add(part); err != nil {
				return memberError{err}
			}
			if piece.point == nil && len(piece.records) < logObjectBytes {
				continue
			}
			if piece.point != nil && piece.last < least {
				return memberError{errBehind}
			}
			name := s.archive.BlobName(archive.TailsFolder, piece.records)
			size, err := s.archive.WriteBlob(ctx, name, piece.records)
			if err != nil {
				return err
			}
			s.uploaded(size)
			tail.Names = append(tail.Names, name)
			if piece.point != nil {
				_, _ = await(c, stream.Recv) // the end of the call
				base.Point = *piece.point
				base.Tail = tail
				return nil
			}
			piece = logObject{last: piece.last, records: piece.records[:0]}
		}
	})
}
