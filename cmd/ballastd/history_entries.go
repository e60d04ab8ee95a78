package main

import (
	"context"
	"errors"
	"io"

	"google.golang.org/protobuf/encoding/protodelim"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/offline"
)

// writeEntries writes the entries of a history. An archive is read as far as it is whole: after a
// gap, an archiver cannot make a new base while no member has all of the history.
func writeEntries(ctx context.Context, history offline.History, out io.Writer) error {
	_, err := history.Replay(ctx, &pieceWriter{out: out})
	archived, isArchived := history.(offline.ArchivedHistory)
	refused, isRefused := errors.AsType[*replay.RefusedError](err)
	if isArchived && isRefused && refused.Whole.Index != 0 {
		archived.Until = archive.Until{Index: refused.Whole.Index}
		_, err = archived.Replay(ctx, &pieceWriter{out: out})
	}
	return err
}

// pieceWriter writes a journal as the requests that ballast history fill sends.
type pieceWriter struct {
	out   io.Writer
	start uint64
}

// Begin implements replay.Journal.
func (w *pieceWriter) Begin(of *fsm.Copy) error {
	w.start = of.Begin().Bytes
	return nil
}

// Import implements replay.Journal.
func (w *pieceWriter) Import(entries []byte, _ int, _ journal.Hash) error {
	for len(entries) > 0 {
		n := 0
		for n < len(entries) && n+format.MaxEntryBytes <= journal.MaxPiece {
			size, err := format.EntryLen(entries[n:])
			if err != nil {
				return err
			}
			n += size
		}
		_, err := protodelim.MarshalTo(w.out, &ballastv1.FillHistoryRequest{StartBytes: w.start, Entries: entries[:n]})
		if err != nil {
			return err
		}
		w.start += uint64(n)
		entries = entries[n:]
	}
	return nil
}
