package console

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/grpctext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
	"github.com/ballastdb/ballast/views/survey"
)

// statusTime is how long the page waits for members that do not answer.
const statusTime = 2 * time.Second

// cluster is the content of the page about the members.
type cluster struct {
	*survey.Cluster
	// At is when the members were asked, Unix nanoseconds.
	At int64
	// Findings are those of ballast status.
	Findings []doctor.Finding
	// Certificates has the certificate that each member presents, or nil if that is unknown. The
	// slice is nil without TLS.
	Certificates []*ballastv1.Certificate
	// Workers is valid only if WorkersKnown is set.
	Workers      []survey.Worker
	WorkersKnown bool
}

// cluster asks every member for its status, and shows what is wrong.
func (v *pageRequest) cluster() error {
	ctx, cancel := context.WithTimeout(v.ctx, statusTime)
	defer cancel()
	at := v.Clock()
	page := &cluster{At: at.UnixNano(), Cluster: v.askMembers(ctx)}
	// A silent member may have used up the time.
	ctx, cancel = context.WithTimeout(v.ctx, statusTime)
	defer cancel()
	callers, err := v.readCallers(ctx, page.Leader)
	v.omit("The workers and the tokens that expire soon", err)
	page.Workers, page.WorkersKnown = survey.Workers(callers.Workers), err == nil
	page.Findings = doctor.Glance(page.Evidence(at, callers))
	if v.Certificate != nil {
		page.Certificates = v.certificatesOf(ctx, page.Members)
	}
	return v.render(http.StatusOK, "cluster", "Cluster", page)
}

// askMembers surveys the cluster. With TLS and without a leader, no member answers a session, so no
// answer names the members. This member's own list then does, but only for a token that it knows:
// without a leader, any cookie is let in.
func (v *pageRequest) askMembers(ctx context.Context) *survey.Cluster {
	answers := v.client.Operator().StatusOfAll(ctx)
	if survey.Newest(answers) != nil || v.Members == nil || v.unknown {
		return survey.Of(answers, why)
	}
	members := v.Members()
	known := len(answers)
	for _, m := range members {
		if !slices.ContainsFunc(answers, func(a client.MemberStatus) bool { return a.Endpoint == m.GetClientAddress() }) {
			answers = append(answers, client.MemberStatus{Endpoint: m.GetClientAddress()})
		}
	}
	var wg sync.WaitGroup
	for i := known; i < len(answers); i++ {
		wg.Go(func() { answers[i].Status, answers[i].Err = v.client.Operator().Status(ctx, answers[i].Endpoint) })
	}
	wg.Wait()
	return survey.Among(members, answers, why)
}

func (v *pageRequest) readCallers(ctx context.Context, leader string) (callers doctor.Callers, err error) {
	if leader == "" {
		return callers, errNoLeader
	}
	// A tenant may not list the workers, and must not learn the names of tokens either.
	if callers.Workers, err = v.client.Operator().Workers(ctx); err == nil && v.ExpiringTokens != nil {
		callers.Tokens = v.ExpiringTokens()
	}
	return callers, err
}

// Answering returns how many members answer.
func (c *cluster) Answering() (n int) {
	for _, m := range c.Members {
		if m.Status != nil {
			n++
		}
	}
	return n
}

// Entries returns how many entries the books have. It returns "" unless the leader answers, because
// any other member may have only a part of them.
func (c *cluster) Entries() string {
	for _, m := range c.Members {
		if m.Role == survey.Leader && m.Status != nil {
			return strconv.FormatUint(m.Status.GetJournalLength(), 10)
		}
	}
	return ""
}

// Behind returns a member's lag in words.
func (*cluster) Behind(m *survey.Member) string {
	switch {
	case m.Lag == nil:
		return "not known"
	case *m.Lag == 0:
		return "no"
	}
	return entriesInWords(*m.Lag)
}

// backup is the newest backup that a member has sent.
type backup struct {
	// At is in Unix nanoseconds; 0 if no member reports a backup.
	At     int64
	Member string
	// Partly means that some members did not report their backups.
	Partly bool
}

// LastBackup returns the newest backup that the members report.
func (c *cluster) LastBackup() (last backup) {
	last.Partly = c.Voters == 0
	for _, m := range c.Members {
		switch {
		case !m.Listed:
		case m.Status == nil || m.Status.LastBackup == nil:
			last.Partly = true
		case m.Status.GetLastBackup() > last.At:
			last.At, last.Member = m.Status.GetLastBackup(), m.Name
		}
	}
	return last
}

// why explains in words why a member gave no answer.
func why(err error) string {
	var said *client.StatusError
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &said) && said.Code == codes.DeadlineExceeded:
		return "no answer in time"
	case errors.As(err, &said):
		text := grpctext.Plain(said.Message)
		if strings.HasPrefix(text, "cannot connect: ") { // the system's own reason comes last
			_, text, _ = strings.CutLast(text, ": ")
		}
		return text
	}
	return err.Error()
}
