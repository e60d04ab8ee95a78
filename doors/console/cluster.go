package console

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/grpctext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
)

// statusTime is how long the page waits for members that do not answer.
const statusTime = 2 * time.Second

// cluster is the content of the page about the members.
type cluster struct {
	// At is when the members were asked, Unix nanoseconds.
	At       int64
	Leader   string
	Members  []*member
	Findings []doctor.Finding
	// Secured means that members have certificates.
	Secured bool
}

// member is one member, as far as it answered.
type member struct {
	Name string
	// Role is leader, voter, non-voter or stranger.
	Role   string
	Status *ballastv1.StatusResponse
	// Lag is how many log entries it is behind the newest entry that any member knows.
	Lag uint64
	// Certificate is the one that it presents; nil if unknown.
	Certificate *ballastv1.Certificate

	listed, voter bool
	answer        client.MemberStatus
}

// cluster asks every member for its status, and shows what is wrong.
func (v *pageRequest) cluster() error {
	ctx, cancel := context.WithTimeout(v.ctx, statusTime)
	defer cancel()
	page := &cluster{At: v.Clock().UnixNano(), Secured: v.Certificate != nil}
	page.fold(v.client.Operator().StatusOfAll(ctx))
	if page.Secured {
		v.console.addCertificates(ctx, page.Members)
	}
	page.diagnose()
	return v.render(http.StatusOK, "cluster", "Cluster", page)
}

// fold combines the members' answers. It takes the configuration from the member that has seen the
// most.
func (c *cluster) fold(answers []client.MemberStatus) {
	var newest *ballastv1.StatusResponse
	for _, a := range answers {
		s := a.Status
		if len(s.GetMembers()) > 0 && (newest == nil ||
			cmp.Or(cmp.Compare(s.GetTerm(), newest.GetTerm()), cmp.Compare(s.GetAppliedIndex(), newest.GetAppliedIndex())) > 0) {
			newest = s
		}
	}
	byKey := map[string]*member{} // by id and by client address
	for _, m := range newest.GetMembers() {
		listed := &member{Name: m.GetName(), Role: "non-voter", listed: true, voter: m.GetRole() == ballastv1.Role_ROLE_VOTER}
		if listed.voter {
			listed.Role = "voter"
		}
		byKey[m.GetId()], byKey[m.GetClientAddress()] = listed, listed
		c.Members = append(c.Members, listed)
	}
	commit := uint64(0)
	for _, a := range answers {
		m := byKey[cmp.Or(a.Status.GetId(), a.Endpoint)]
		if m == nil && a.Status == nil {
			continue // another name for a member, or none
		}
		if m == nil {
			m = &member{Name: a.Status.GetName(), Role: "stranger"}
			c.Members = append(c.Members, m)
		}
		if m.Status == nil {
			m.answer, m.Status = a, a.Status
		}
		commit = max(commit, a.Status.GetCommitIndex(), a.Status.GetAppliedIndex())
	}
	for _, m := range c.Members {
		m.Lag = commit - m.Status.GetAppliedIndex()
	}
	slices.SortFunc(c.Members, func(a, b *member) int { return cmp.Compare(a.Name, b.Name) })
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

// Entries returns how many entries the books have, as far as any member knows.
func (c *cluster) Entries() (most uint64) {
	for _, m := range c.Members {
		most = max(most, m.Status.GetJournalLength())
	}
	return most
}

// diagnose lets the doctor interpret the answers. Members do not examine themselves for this page:
// that is expensive, and only for operators.
func (c *cluster) diagnose() {
	evidence := &doctor.Evidence{At: time.Unix(0, c.At)}
	for _, m := range c.Members {
		evidence.Members = append(evidence.Members, &doctor.Member{
			Name: m.Name, Listed: m.listed, Voter: m.voter, Status: m.Status, Err: why(m.answer.Err), Asked: m.answer.Asked, Took: m.answer.Took,
			Certificate: m.Certificate,
		})
	}
	evidence.Leader = doctor.Leader(evidence.Members)
	c.Leader, c.Findings = evidence.Leader, doctor.Judge(evidence)
	for _, m := range c.Members {
		if m.voter && m.Name == c.Leader {
			m.Role = "leader"
		}
	}
}

// why explains in words why a member gave no answer.
func why(err error) string {
	var said *client.StatusError
	switch {
	case err == nil:
		return "no answer"
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &said) && said.Code == codes.DeadlineExceeded:
		return "no answer in time"
	case errors.As(err, &said):
		text := grpctext.Plain(said.Message)
		if strings.HasPrefix(text, "cannot connect: ") { // the system's own reason comes last
			text = text[strings.LastIndex(text, ": ")+2:]
		}
		return text
	}
	return err.Error()
}
