package client

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ErrBooksCut: an export ended early or lacks rows. Discard what was received.
var ErrBooksCut = errors.New("the export was cut short")

// Books is an export of accounts or entries from one member, all at one log index. Close it.
type Books[T any] struct {
	// Head describes the export.
	Head *ballastv1.BooksHead

	next func() (exportChunk[T], error)
	done func()
}

// exportChunk is what one message of an export brings.
type exportChunk[T any] struct {
	head *ballastv1.BooksHead
	rows []T
	all  *uint64 // in the last piece: the number of all rows
}

// ExportAccounts asks the member at endpoint, a client address, for all accounts at one log index.
// It does not retry. ctx bounds the whole export, which also ends if the member sends nothing for a
// minute.
func (c *Client) ExportAccounts(
	ctx context.Context, endpoint string, request *ballastv1.ExportAccountsRequest,
) (*Books[*ballastv1.Account], error) {
	if err := c.checkVersionOfRead(ctx, request); err != nil {
		return nil, err
	}
	open := func(ctx context.Context, l *link) (func() (*ballastv1.ExportAccountsResponse, error), error) {
		stream, err := l.books.ExportAccounts(ctx, request)
		if err != nil {
			return nil, err
		}
		return stream.Recv, nil
	}
	in, err := receiveFrom(ctx, c.links.atMember, endpoint, open)
	if err != nil {
		return nil, err
	}
	return openBooks(in, func(r *ballastv1.ExportAccountsResponse) exportChunk[*ballastv1.Account] {
		return exportChunk[*ballastv1.Account]{r.GetHead(), r.GetAccounts(), r.Rows}
	})
}

// ExportEntries asks the member at endpoint, a client address, for the entries up to the newest one
// at one log index. It behaves like ExportAccounts.
func (c *Client) ExportEntries(
	ctx context.Context, endpoint string, request *ballastv1.ExportEntriesRequest,
) (*Books[*ballastv1.Entry], error) {
	open := func(ctx context.Context, l *link) (func() (*ballastv1.ExportEntriesResponse, error), error) {
		stream, err := l.books.ExportEntries(ctx, request)
		if err != nil {
			return nil, err
		}
		return stream.Recv, nil
	}
	in, err := receiveFrom(ctx, c.links.atMember, endpoint, open)
	if err != nil {
		return nil, err
	}
	return openBooks(in, func(r *ballastv1.ExportEntriesResponse) exportChunk[*ballastv1.Entry] {
		return exportChunk[*ballastv1.Entry]{r.GetHead(), r.GetEntries(), r.Rows}
	})
}

func openBooks[R, T any](in *incoming[R], read func(*R) exportChunk[T]) (*Books[T], error) {
	next := func() (exportChunk[T], error) {
		r, err := in.piece()
		if err != nil {
			return exportChunk[T]{}, err
		}
		return read(r), nil
	}
	first, err := next()
	if err == nil && first.head == nil {
		err = in.cut("the head is missing")
	}
	if err != nil {
		return nil, err
	}
	return &Books[T]{Head: first.head, next: next, done: in.close}, nil
}

// cut ends the call and returns ErrBooksCut with the reason.
func (in *incoming[T]) cut(how string) error {
	in.close()
	return fmt.Errorf("%w: %w", ErrBooksCut, notSent(in.endpoint, codes.DataLoss, how, nil).asError())
}

// Rows yields all rows, once. It stops after the first error. If there is none, the rows are
// complete.
func (b *Books[T]) Rows() iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		defer b.done()
		for rows := uint64(0); ; {
			p, err := b.next()
			if err == nil && p.all != nil && *p.all != rows {
				err = fmt.Errorf("%w: received %d of %d rows", ErrBooksCut, rows, *p.all)
			}
			if err != nil {
				yield(*new(T), err)
				return
			}
			if p.all != nil {
				return
			}
			for _, row := range p.rows {
				if !yield(row, nil) {
					return
				}
			}
			rows += uint64(len(p.rows))
		}
	}
}

// Close ends the export. Closing twice is harmless.
func (b *Books[T]) Close() { b.done() }
