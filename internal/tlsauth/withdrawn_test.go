package tlsauth_test

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

func TestWhichIdentitiesAListWithdraws(t *testing.T) {
	anna := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Operator, Name: "anna"}
	elsewhere := tlsauth.Identity{Cluster: uuid.New(), Role: tlsauth.Operator, Name: "anna"}
	for text, want := range map[string]bool{
		"": false, "operator/anna": true, " reader/bob , operator/anna,": true, "reader/anna": false, "operator/ann": false,
		anna.URI().String(): true, elsewhere.URI().String(): false,
	} {
		if list, err := tlsauth.ParseWithdrawn(text); err != nil || list.Has(anna) != want {
			t.Errorf("%q: %v, %v", text, list, err)
		}
	}
	for _, text := range []string{"anna", "operator/", "operator anna", "operator/Anna", "admin/anna", "reader/a reader/b", "reader/*"} {
		if _, err := tlsauth.ParseWithdrawn(text); err == nil || !strings.Contains(err.Error(), "ROLE/NAME") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzParseWithdrawn(f *testing.F) {
	f.Add("operator/anna, ballast://7d444840-9dc0-11d1-b245-5ffdce74fad2/member/node-1")
	f.Fuzz(func(t *testing.T, text string) {
		list, _ := tlsauth.ParseWithdrawn(text)
		for _, id := range list {
			if again, err := tlsauth.ParseWithdrawn(id.Path()); err != nil || !again.Has(id) {
				t.Errorf("%s is read as %v, %v", id.Path(), again, err)
			}
		}
	})
}

// echoing is a member whose clock is ahead by a time that the test sets. It sends one byte to each
// caller that it accepts.
type echoing struct {
	store   *tlsauth.Store
	address string
	ahead   atomic.Int64
	// closed gets a value for each connection that the member has closed.
	closed chan struct{}
}

func (i *issuer) echo() *echoing {
	e := &echoing{closed: make(chan struct{}, 64)}
	request := i.request(tlsauth.Member, "node-1")
	request.Life = 300 * 24 * time.Hour
	var err error
	e.store, err = tlsauth.Open(i.issueFor(request, time.Now()), func() time.Time { return time.Now().Add(time.Duration(e.ahead.Load())) })
	i.must(err)
	raw, err := net.Listen("tcp", "127.0.0.1:0")
	i.must(err)
	e.address = raw.Addr().String()
	l := e.store.ListenForCertificates(raw, nil, func(net.Conn, error) {})
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			accepting.Go(func() {
				defer func() { e.closed <- struct{}{} }()
				defer conn.Close()
				_ = conn.(*tls.Conn).Handshake()
				if _, err := e.store.Caller(new(conn.(*tls.Conn).ConnectionState())); err == nil {
					_, _ = conn.Write([]byte{1})
					_, _ = io.Copy(io.Discard, conn)
				}
			})
		}
	})
	i.t.Cleanup(func() {
		l.Close()
		accepting.Wait()
	})
	return e
}

// connect returns once the member has accepted or refused the certificate.
func (e *echoing) connect(i *issuer, files tlsauth.Files) *tls.Conn {
	pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	i.must(err)
	conn, err := tls.Dial("tcp", e.address, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{pair}})
	i.must(err)
	i.must(conn.SetDeadline(time.Now().Add(30 * time.Second)))
	_, _ = conn.Read(make([]byte, 1))
	return conn
}

func TestNoConnectionOutlivesAConcurrentWithdrawal(t *testing.T) {
	i := newIssuer(t)
	member, anna := i.echo(), i.issue(tlsauth.Operator, "anna", time.Now())
	first := member.connect(i, anna)
	pair, err := tls.LoadX509KeyPair(anna.Certificate, anna.Key)
	i.must(err)
	config := &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{pair}}
	var callers sync.WaitGroup
	for n := range 20 {
		callers.Go(func() {
			conn := first
			if n > 0 {
				var err error
				if conn, err = tls.Dial("tcp", member.address, config); err != nil {
					return
				}
			}
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(30 * time.Second))
			if _, err := io.ReadAll(conn); err != nil && strings.Contains(err.Error(), "timeout") {
				t.Error("a connection stays open")
			}
		})
	}
	member.store.Withdraw(tlsauth.Withdrawn{{Role: tlsauth.Operator, Name: "anna"}})
	callers.Wait()
}

func TestWhichCertificatesAreAnnounced(t *testing.T) {
	const day = 24 * time.Hour
	i := newIssuer(t)
	member := i.echo()
	issue := func(name string, life time.Duration) tlsauth.Files {
		request := i.request(tlsauth.Writer, name)
		request.Life = life
		return i.issueFor(request, time.Now())
	}
	visit := func(files tlsauth.Files) {
		member.connect(i, files).Close()
		<-member.closed
	}
	want := func(ahead time.Duration, names string) {
		t.Helper()
		member.ahead.Store(int64(ahead))
		got := ""
		for id := range member.store.Ending() {
			got += id.Path()
		}
		if got != names {
			t.Errorf("after %v: %q, want %q", ahead, got, names)
		}
	}
	shop, job := issue("shop", 100*day), issue("job", 100*day)
	conn := member.connect(i, shop)
	want(85*day, "")
	want(87*day, "writer/shop") // the connection is still open
	conn.Close()
	<-member.closed
	want(87*day, "")
	visit(job)
	want(88*day, "writer/job")
	want(89*day, "")
	visit(job)
	visit(issue("job", 200*day))
	want(89*day, "")
	want(101*day, "")
	visit(job)
	want(101*day, "writer/job")
	want(101*day+16*time.Minute, "")
}
