package main

import (
	"io"

	"google.golang.org/protobuf/encoding/protodelim"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/offline"
)

// pieceWriter returns a Salvager that writes the requests that ballast history fill sends.
func pieceWriter(out io.Writer) *offline.Salvager {
	return &offline.Salvager{Yield: func(at journal.Position, entries []byte) error {
		for len(entries) > 0 {
			n := 0
			for n < len(entries) && n+format.MaxEntryBytes <= journal.MaxPiece {
				size, err := format.EntryLen(entries[n:])
				if err != nil {
					return err
				}
				n += size
			}
			_, err := protodelim.MarshalTo(out, &ballastv1.FillHistoryRequest{
				StartBytes: at.Bytes, StartSequence: at.Sequence, StartHash: page.Digest(at.Hash).Bytes(), Entries: entries[:n],
			})
			if err == nil {
				at, err = offline.Advance(at, entries[:n])
			}
			if err != nil {
				return err
			}
			entries = entries[n:]
		}
		return nil
	}}
}
