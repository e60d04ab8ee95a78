package main

import (
	"io"

	"google.golang.org/protobuf/encoding/protodelim"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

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
