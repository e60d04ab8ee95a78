package archivecmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fillProgress is the time between two progress lines.
const fillProgress = 5 * time.Second

func newHistoryFillCommand(a *cli.App) *cobra.Command {
	var source oldSource
	cmd := &cobra.Command{
		Use:   "fill SOURCE...",
		Short: "Fill in missing entries from an archive or a backup",
		Long: "Send the running members the entries that they lack. They take only those that fit their own history's hash. SOURCE is " +
			"an archive, a backup file or a stopped member's data directory. It may be incomplete or damaged, and several sources add up. " +
			"The command needs ballastd and as much memory as a member.",
		Example: "  ballast history fill s3://backups/bank\n  ballast history fill bank.backup /mnt/old-disk/data",
		Args:    cli.Args("SOURCE..."),
	}
	cmd.Flags().StringArrayVar(&source.identities, "identity", nil, "`file` with secret keys of age; can be repeated")
	cmd.Flags().StringVar(&source.history, "history", "", "`name` from ballast archive list, if it has several")
	cmd.Flags().StringVar(&source.until, "until", "", "read an archive only up to this `time`")
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		sources := make([]oldSource, len(args))
		for i, arg := range args {
			sources[i] = source
			if err := sources[i].openEntries(ctx, arg); err != nil {
				return cli.CodeError{Code: cli.ExitFailed, Err: err}
			}
		}
		failure := fillFromAll(ctx, a, c, sources)
		loss, err := showLoss(ctx, a, c)
		if err == nil && len(loss.GetLost()) == 0 {
			if failure != nil {
				a.Note("Not everything could be used: %v", failure)
			}
			return nil
		}
		if err == nil {
			err = errors.New("these entries are still lost. The sources do not contain them, have only damaged copies of them, " +
				"or belong to another cluster. Repeat the command with more sources, or see ballast history accept-loss")
		} else if failure == nil {
			return err
		}
		return cli.CodeError{Code: cli.ExitFailed, Err: errors.Join(failure, err)}
	})
	return cmd
}

// fillFromAll reads the sources in turn, until a whole round has changed nothing. A member keeps
// only entries next to those that it has, so one source can make more of another useful. It returns
// the last failure of each source.
func fillFromAll(ctx context.Context, a *cli.App, c *client.Client, sources []oldSource) error {
	failures := make([]error, len(sources))
	var fewest [2]uint64
	for turn, idle := 0, 0; ctx.Err() == nil; turn, idle = turn+1, idle+1 {
		members, err := membersWithHoles(ctx, a, c)
		for i, count := range stillMissing(members) {
			if turn == 0 || count < fewest[i] {
				fewest[i], idle = count, min(turn, 1) // the source that has just been read has no more
			}
		}
		if err != nil || len(members) == 0 || idle == len(sources) {
			return errors.Join(append(failures, err)...)
		}
		next := turn % len(sources)
		failures[next] = fillMembers(ctx, a, &sources[next], members)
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

// openEntries makes ballastd write the entries of a source.
func (s *oldSource) openEntries(ctx context.Context, source string) error {
	s.name, s.args = source, []string{"old-history", source, "--entries"}
	info, err := os.Stat(source)
	remote := strings.Contains(source, "://")
	if !remote && (err != nil || !info.IsDir()) {
		return err
	}
	objects, err := openArchive(source)
	if err != nil {
		return err
	}
	histories, err := archive.Histories(ctx, objects)
	switch {
	case err != nil, len(histories) == 0 && !remote:
		return err
	case len(histories) == 0:
		return archive.ErrEmpty
	case s.history == "" && len(histories) > 1:
		return fmt.Errorf("the archive has several histories: choose one of %v with --history", histories)
	case s.history == "":
		s.history = histories[0].String()
	}
	s.args = append(s.args, "--history", s.history)
	for _, file := range s.identities {
		s.args = append(s.args, "--identity", file)
	}
	if s.until != "" {
		s.args = append(s.args, "--until", s.until)
	}
	return nil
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
func membersWithHoles(ctx context.Context, a *cli.App, c *client.Client) (members []*holedMember, _ error) {
	for _, m := range c.Operator().StatusOfAll(ctx) {
		name := m.Status.GetName()
		if m.Status.GetJournal().GetHoles() == 0 || slices.ContainsFunc(members, func(h *holedMember) bool { return h.name == name }) {
			continue
		}
		service, err := c.Operator().History(m.Endpoint)
		if err != nil {
			return nil, err
		}
		asking, cancel := context.WithTimeout(ctx, a.Timeout)
		answer, err := service.ListHistoryHoles(asking, &ballastv1.ListHistoryHolesRequest{})
		cancel()
		if err != nil {
			a.Note("%s is left out: %s", name, status.Convert(err).Message())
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
func fillMembers(ctx context.Context, a *cli.App, source *oldSource, members []*holedMember) (err error) {
	var all ballastv1.ListHistoryHolesResponse
	for _, m := range members {
		all.Holes = append(all.Holes, m.holes...)
	}
	if source.input, err = proto.Marshal(&all); err != nil {
		return err
	}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	wanted := true
	failure := source.read(reading, func(r io.Reader) error {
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
			if time.Since(noted) > fillProgress {
				a.Note("at %s of the history", render.Bytes(piece.GetStartBytes()))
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
			failure = errors.Join(failure, fmt.Errorf("send %s to %s: %s", source.name, m.name, status.Convert(m.err).Message()))
		} else if m.sent > 0 {
			a.Note("Sent %s to %s.", render.Bytes(m.sent), m.name)
		}
	}
	return failure
}
