package client

import (
	"context"
	"errors"
	"io"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Backup is a backup that a member is sending. Read it to its end and Close it. It is complete only
// if Read ends with io.EOF.
type Backup struct {
	// Index is the log index of the backup, Expected its approximate size in bytes.
	Index, Expected uint64

	in   *incoming[ballastv1.BackupResponse]
	rest []byte
}

// Backup asks the member at endpoint, a client or operator address, for a backup of its newest
// snapshot and the journal up to it. The snapshot must have index least or later. A leader with
// followers refuses unless fromLeader is set, because its callers would feel the load. ctx bounds
// the whole transfer, which also ends if the member sends nothing for a minute.
func (o *Operator) Backup(ctx context.Context, endpoint string, least uint64, fromLeader bool) (*Backup, error) {
	open := func(ctx context.Context, l *link) (func() (*ballastv1.BackupResponse, error), error) {
		stream, err := l.operator.Backup(ctx, &ballastv1.BackupRequest{LeastIndex: least, FromLeader: fromLeader})
		if err != nil {
			return nil, err
		}
		return stream.Recv, nil
	}
	in, err := receiveFrom(ctx, o.c.links.atMember, endpoint, open)
	if err != nil {
		return nil, err
	}
	first, err := in.receive()
	if err != nil {
		return nil, in.failed(err)
	}
	return &Backup{Index: first.GetIndex(), Expected: first.GetExpectedBytes(), in: in, rest: first.GetData()}, nil
}

// Read implements io.Reader.
func (b *Backup) Read(p []byte) (int, error) {
	for len(b.rest) == 0 {
		piece, err := b.in.receive()
		if errors.Is(err, io.EOF) {
			return 0, io.EOF
		}
		if err != nil {
			return 0, b.in.failed(err)
		}
		b.rest = piece.GetData()
	}
	n := copy(p, b.rest)
	b.rest = b.rest[n:]
	return n, nil
}

// Close ends the transfer. Closing twice is harmless.
func (b *Backup) Close() { b.in.close() }
