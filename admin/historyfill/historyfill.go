// Package historyfill sends running members the entries that they lack, from archives, backups and
// the data directories of stopped members. Each member checks what it gets against its own history.
package historyfill

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// progressInterval is the time between two progress lines.
const progressInterval = 5 * time.Second

// Source is a copy of a history. It may be incomplete or damaged.
type Source struct {
	// Name is the source in messages.
	Name string
	// Read gives decode a stream of length-delimited FillHistoryRequest messages, in the journal's
	// order. holes is an encoded ListHistoryHolesResponse with what the members lack.
	Read func(ctx context.Context, holes []byte, decode func(io.Reader) error) error
}

// Filler fills the holes in the histories of a cluster's members. All fields are required.
type Filler struct {
	Cluster *client.Operator
	// Timeout limits the wait for a member's list of holes.
	Timeout time.Duration
	// Note tells the operator of progress, and of members that are left out.
	Note func(format string, args ...any)
}

// Fill reads the sources in turn, until a whole round has changed nothing. A member keeps
// only entries next to those that it has, so one source can make more of another useful. It returns
// the last failure of each source.
func (f *Filler) Fill(ctx context.Context, sources []Source) error {
	failures := make([]error, len(sources))
	var fewest [2]uint64
	for turn, idle := 0, 0; ctx.Err() == nil; turn, idle = turn+1, idle+1 {
		members, err := f.membersWithHoles(ctx)
		for i, count := range stillMissing(members) {
			if turn == 0 || count < fewest[i] {
				fewest[i], idle = count, min(turn, 1) // the source that has just been read has no more
			}
		}
		if err != nil || len(members) == 0 || idle == len(sources) {
			return errors.Join(append(failures, err)...)
		}
		next := turn % len(sources)
		failures[next] = f.fillMembers(ctx, sources[next], members)
	}
	return ctx.Err()
}

// stillMissing counts the entries in the members' holes, and those of them that have not arrived.
// A source that fills the end of a hole lowers the first count, and one that fills its beginning
// the second.
func stillMissing(members []*holedMember) (counts [2]uint64) {
	for _, m := range members {
		for _, h := range m.holes {
			counts[0] += h.GetLastSequence() - h.GetFirstSequence() + 1
		}
		counts[1] += m.missing
	}
	return counts
}

// holedMember is a member that lacks entries.
type holedMember struct {
	name    string
	service ballastv1.HistoryServiceClient
	holes   []*ballastv1.HistoryHole
	missing uint64 // entries that have not arrived
	// stream is opened with the first piece: the member stops copying from others meanwhile.
	stream ballastv1.HistoryService_FillHistoryClient
	sent   uint64
	err    error
	// offered is where the last piece ended. skipped means that the source had a gap in a hole.
	offered uint64
	skipped bool
}

// membersWithHoles leaves out members that do not answer. They copy from the others later.
func (f *Filler) membersWithHoles(ctx context.Context) (members []*holedMember, _ error) {
	for _, m := range f.Cluster.StatusOfAll(ctx) {
		name := m.Status.GetName()
		if m.Status.GetJournal().GetHoles() == 0 || slices.ContainsFunc(members, func(h *holedMember) bool { return h.name == name }) {
			continue
		}
		service, err := f.Cluster.History(m.Endpoint)
		if err != nil {
			return nil, err
		}
		asking, cancel := context.WithTimeout(ctx, f.Timeout)
		answer, err := service.ListHistoryHoles(asking, &ballastv1.ListHistoryHolesRequest{})
		cancel()
		if err != nil {
			f.Note("%s is left out: %s", name, status.Convert(err).Message())
		} else if len(answer.GetHoles()) > 0 {
			missing := m.Status.GetJournal().GetMissingEntries()
			members = append(members, &holedMember{name: name, service: service, holes: answer.GetHoles(), missing: missing})
		}
	}
	return members, nil
}

// lacks reports whether a hole overlaps these bytes of the journal.
func (m *holedMember) lacks(start, end uint64) bool {
	return slices.ContainsFunc(m.holes, func(h *ballastv1.HistoryHole) bool {
		return max(start, h.GetStartBytes()) < min(end, h.GetEndBytes())
	})
}

// offer sends a piece if the member lacks some of it, and reports whether to read on. A source that
// has skipped missing entries is read to its end, because it then says why.
func (m *holedMember) offer(ctx context.Context, piece *ballastv1.FillHistoryRequest) bool {
	start, size := piece.GetStartBytes(), uint64(len(piece.GetEntries()))
	end := start + size
	m.skipped, m.offered = m.skipped || m.lacks(m.offered, start), end
	lacks := m.lacks(start, end)
	if lacks && m.err == nil && m.stream == nil {
		m.stream, m.err = m.service.FillHistory(ctx)
	}
	if lacks && m.err == nil {
		m.err = m.stream.Send(piece)
		m.sent += size
	}
	return m.err == nil && (m.skipped || end < m.holes[len(m.holes)-1].GetEndBytes())
}

// fillMembers reads the source once, as far as any member needs it.
func (f *Filler) fillMembers(ctx context.Context, source Source, members []*holedMember) error {
	var all ballastv1.ListHistoryHolesResponse
	for _, m := range members {
		all.Holes = append(all.Holes, m.holes...)
	}
	holes, err := proto.Marshal(&all)
	if err != nil {
		return err
	}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	wanted := true
	failure := source.Read(reading, holes, func(r io.Reader) error {
		pieces, noted := bufio.NewReader(r), time.Now()
		for wanted {
			piece := &ballastv1.FillHistoryRequest{}
			err := protodelim.UnmarshalFrom(pieces, piece)
			if err != nil {
				return err
			}
			wanted = false
			for _, m := range members {
				wanted = m.offer(ctx, piece) || wanted
			}
			if time.Since(noted) > progressInterval {
				f.Note("at %s of the history", render.Bytes(piece.GetStartBytes()))
				noted = time.Now()
			}
		}
		stop()
		return nil
	})
	if !wanted || errors.Is(failure, io.EOF) {
		failure = nil
	}
	for _, m := range members {
		if m.stream != nil {
			_, m.err = m.stream.CloseAndRecv() // it also says why a Send failed
		}
		if m.err != nil {
			failure = errors.Join(failure, fmt.Errorf("send %s to %s: %s", source.Name, m.name, status.Convert(m.err).Message()))
		} else if m.sent > 0 {
			f.Note("Sent %s to %s.", render.Bytes(m.sent), m.name)
		}
	}
	return failure
}
