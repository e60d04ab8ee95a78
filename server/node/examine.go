package node

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"io"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/redact"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/health"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// selfExaminer lets the member examine itself.
type selfExaminer struct{ *monitoring }

var _ health.Self = selfExaminer{}

// Describe implements health.Self.
func (l selfExaminer) Describe(answer *ballastv1.ExamineResponse) {
	answer.Name, answer.Started = l.dir.Identity().Name, l.started.UnixNano()
	answer.GoVersion, answer.Platform = runtime.Version(), runtime.GOOS+"/"+runtime.GOARCH
	for _, f := range []struct {
		name    string
		version uint32
	}{
		{"data directory", datadir.FormatVersion},
		{"journal", journal.FormatVersion},
		{"proposal", proposal.FormatVersion},
		{"snapshot", snapshots.FormatVersion},
		{"backup", backup.FormatVersion},
	} {
		answer.Formats = append(answer.Formats, &ballastv1.Format{Name: f.name, Version: f.version})
	}
	running, next := l.Values, (*config.Loaded)(nil)
	if l.Configured != nil {
		var err error
		if running, next, err = l.Configured(); err != nil {
			answer.ConfigurationProblem = shown(err.Error())
		}
	}
	l.machine.Read(func(s *ledger.State) { answer.FullestLedger, answer.FullestLedgerShare = s.FullestLedger() })
	answer.LargestLedgers = l.memory.largestLedgers()
	l.certificates(answer, next)
	l.configuration(answer, running, next)
}

// certificates describes the certificates in use, and checks the files of the next start. next is
// nil if the configuration of that start is unknown.
func (l selfExaminer) certificates(answer *ballastv1.ExamineResponse, next *config.Loaded) {
	store := l.TLS
	if store != nil {
		chain := store.Chain()
		answer.Certificates = append(answer.Certificates, chainProto(store.Identity().URI().String(), chain))
		authorities := store.Authorities()
		for _, link := range chain[1:] {
			if !slices.ContainsFunc(authorities, link.Equal) {
				authorities = append(authorities, link)
			}
		}
		for _, c := range authorities {
			answer.Certificates = append(answer.Certificates, certificateProto(c.Subject.CommonName, c, true))
		}
	}
	var err error
	switch {
	case next != nil && tlsFiles(next.Config) != tlsFiles(l.Config):
		err = l.checkCertificates(next.Config)
	case store != nil:
		answer.CertificatesChanged, err = store.OnDisk()
		if next != nil && errors.Is(err, tlsauth.ErrMissingHost) { // the next start may have other addresses
			err = l.checkCertificates(next.Config)
		}
	}
	if err != nil {
		answer.CertificatesProblem = shown(err.Error())
	}
}

// checkCertificates returns why the certificates of a configuration do not suit this member.
func (l selfExaminer) checkCertificates(c config.Config) error {
	store, err := OpenTLS(c)
	if store == nil {
		return err
	}
	return cmp.Or(CheckIdentity(store, l.dir.Identity()), CheckHosts(store, c))
}

// chainProto describes a member's certificate, with the dates of the link that ends first.
func chainProto(identity string, chain tlsauth.Chain) *ballastv1.Certificate {
	described := certificateProto(identity, chain.FirstToEnd(), false)
	described.Serial = chain[0].SerialNumber.Text(16)
	return described
}

func certificateProto(identity string, c *x509.Certificate, authority bool) *ballastv1.Certificate {
	return &ballastv1.Certificate{
		Identity: identity, Authority: authority, NotBefore: c.NotBefore.UnixNano(), NotAfter: c.NotAfter.UnixNano(),
		Serial: c.SerialNumber.Text(16),
	}
}

func (l selfExaminer) configuration(answer *ballastv1.ExamineResponse, running []config.Value, next *config.Loaded) {
	var pending map[string]string
	if next != nil {
		pending = config.ByKey(next.Values)
	}
	drifted := map[string]string{}
	for _, d := range l.drift.drifted {
		drifted[d.Key] = d.Was
	}
	for _, v := range running {
		value := &ballastv1.ConfigurationValue{Key: v.Key, Value: shown(v.Text), Origin: v.Origin}
		if was, ok := drifted[v.Key]; ok {
			value.Drifted, value.LastGood = true, shown(was)
		}
		if now, ok := pending[v.Key]; ok && now != v.Text {
			value.Changed, value.Pending = true, shown(now)
		}
		answer.Configuration = append(answer.Configuration, value)
	}
}

// shown returns a value without secrets, because an operator may have put a key where a path
// belongs.
func shown(value string) string { return string(redact.Secrets([]byte(value))) }

// TryDisk implements health.Self.
func (l selfExaminer) TryDisk(ctx context.Context) *ballastv1.DiskTrial { return l.disk.Trial(ctx) }

// Now implements health.Self.
func (l selfExaminer) Now() time.Time { return l.Host.Clock() }

// Others implements health.Self.
func (l selfExaminer) Others() (list []roster.Member) {
	configuration, err := logstore.LatestConfiguration(l.raft.Raft)
	if err != nil {
		return nil // raft is shut down
	}
	for _, s := range configuration.Servers {
		if s.ID == l.id {
			continue
		}
		m, _ := l.machine.Member(string(s.ID))
		m.ID, m.MemberAddress = string(s.ID), string(s.Address)
		list = append(list, m)
	}
	return list
}

// Informed implements health.Self.
func (l selfExaminer) Informed() bool { return l.uninformed() == "" }

// Reach implements health.Self.
func (l selfExaminer) Reach(ctx context.Context, m roster.Member, way ballastv1.Way) (time.Time, error) {
	address := m.ClientAddress
	switch way {
	case ballastv1.Way_WAY_MEMBER:
		return l.transport.Probe(ctx, raft.ServerID(m.ID), raft.ServerAddress(m.MemberAddress))
	case ballastv1.Way_WAY_OPERATOR:
		address = m.OperatorAddress
	}
	name, _, _ := strings.Cut(m.ID, "/")
	options := l.Host.dialOptions(grpc.WithTransportCredentials(l.security.Peer(name)))
	conn, err := grpc.NewClient("passthrough:///"+address, options...)
	if err != nil {
		return time.Time{}, err
	}
	defer conn.Close()
	// Any answer will do. Its status says whether it serves.
	_, err = grpc_health_v1.NewHealthClient(conn).Check(ctx, &grpc_health_v1.HealthCheckRequest{
		Service: ballastv1.OperatorService_ServiceDesc.ServiceName,
	})
	return time.Time{}, err
}

// debugParts returns the parts for operator.Config.Debug.
func (p *process) debugParts(heap bool) []operator.DebugPart {
	parts := []operator.DebugPart{
		{Name: "log.jsonl", Write: func(_ context.Context, w io.Writer) error {
			if p.RecentLog == nil {
				return nil
			}
			_, err := w.Write(p.RecentLog())
			return err
		}},
		{Name: "metrics.txt", Write: func(_ context.Context, w io.Writer) error { return p.metrics.WriteText(w) }},
		// Stacks with the number of goroutines at each. A full dump would contain arguments.
		{Name: "goroutines.txt", Write: func(_ context.Context, w io.Writer) error { return pprof.Lookup("goroutine").WriteTo(w, 1) }},
	}
	if heap {
		parts = append(parts, operator.DebugPart{
			Name: "heap.pprof", Write: func(_ context.Context, w io.Writer) error { return pprof.Lookup("heap").WriteTo(w, 0) },
		})
	}
	return parts
}
