package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ports is a cluster with TLS and all ports, and callers that use none of our libraries.
type ports struct {
	*web
	member *testcluster.Member
	line   *secured
}

func openPorts(t *testing.T, members int) (*ports, context.Context) {
	t.Helper()
	cluster := testcluster.Start(t, testcluster.Options{Members: members, TLS: true, HTTP: true, Redis: true})
	p := &ports{web: openWebOn(t, cluster), member: cluster.Member(1)}
	p.line = &secured{t: t, cluster: cluster, program: ballastProgram(t), files: p.issue(tlsauth.Operator, "on-call")}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return p, ctx
}

func (p *ports) issue(role tlsauth.Role, name string) tlsauth.Files {
	files, err := p.cluster.Issue(role, name)
	must(p.t, err)
	return files
}

// showing returns the TLS configuration of a caller with a certificate, or without one.
func (p *ports) showing(files ...tlsauth.Files) *tls.Config {
	config := p.http.Transport.(*http.Transport).TLSClientConfig.Clone()
	for _, f := range files {
		pair, err := tls.LoadX509KeyPair(f.Certificate, f.Key)
		must(p.t, err)
		config.Certificates = append(config.Certificates, pair)
	}
	return config
}

func (p *ports) grpc(address string, config *tls.Config) *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(credentials.NewTLS(config)))
	must(p.t, err)
	p.t.Cleanup(func() { conn.Close() })
	return conn
}

func ledgersAt(ctx context.Context, conn *grpc.ClientConn) error {
	_, err := ballastv1.NewMoneyServiceClient(conn).ListLedgers(ctx, &ballastv1.ListLedgersRequest{})
	return err
}

func bearing(ctx context.Context, token client.Token) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+string(token))
}

// page gets a URL on a new connection. The status is 0 if there was no answer.
func (p *ports) page(ctx context.Context, url string, config *tls.Config) (status int, text string) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	must(p.t, err)
	transport := &http.Transport{TLSClientConfig: config}
	defer transport.CloseIdleConnections()
	answer, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body) // the caller checks the text
	return answer.StatusCode, string(body)
}

// redis sends commands on a new connection, and returns the last answer. It waits for that answer
// for at most limit.
func (p *ports) redis(config *tls.Config, limit time.Duration, commands ...string) (answer string) {
	conn, err := tls.Dial("tcp", p.member.RedisAddress, config)
	must(p.t, err)
	defer conn.Close()
	session := resptest.Over(conn)
	for _, command := range commands[:len(commands)-1] {
		_, err = session.Do(strings.Fields(command)...)
		must(p.t, err)
	}
	_, err = io.WriteString(conn, resptest.Encode(strings.Fields(commands[len(commands)-1])...))
	must(p.t, err)
	defer time.AfterFunc(limit, func() { conn.Close() }).Stop()
	answer, _ = session.Answer() // empty after a timeout
	return answer
}

func (p *ports) metrics(ctx context.Context) string {
	_, text := p.page(ctx, "https://"+p.member.OperatorAddress+"/metrics", p.showing(p.line.files))
	return text
}

// counts repeats a call until the member has counted it in a series: "listener cause caller".
func (p *ports) counts(ctx context.Context, series string, call func()) {
	p.t.Helper()
	label := strings.Fields(series)
	want := fmt.Sprintf(`ballast_caller_failures_total{caller=%q,cause=%q,listener=%q}`, label[2], label[1], label[0])
	if strings.Contains(p.metrics(ctx), want) {
		p.t.Errorf("%s is counted before its call", series)
	}
	p.reports(ctx, want, call)
}

// reports repeats a call until the member's metrics have a text.
func (p *ports) reports(ctx context.Context, want string, call func()) {
	p.t.Helper()
	must(p.t, testcluster.Until(ctx, "the metrics have "+want, func(ctx context.Context) error {
		call()
		if !strings.Contains(p.metrics(ctx), want) {
			return errors.New("they do not")
		}
		return nil
	}))
}

func (p *ports) statusSays(want ...string) {
	p.t.Helper()
	out, errs, _ := p.line.ballast("status")
	for _, text := range want {
		if !strings.Contains(strings.Join(strings.Fields(out+errs), " "), text) {
			p.t.Errorf("the status lacks %q:\n%s%s", text, out, errs)
		}
	}
}

const callerFails = `ballast_condition{name="caller-fails",severity="warning"} 1`

func TestEveryPortCountsTheCallsThatFailOnTheirWayIn(t *testing.T) {
	t.Parallel()
	p, ctx := openPorts(t, 1)
	m, none := p.member, p.showing()
	expired, err := p.cluster.IssueFor(tlsauth.Writer, "old", -time.Hour)
	must(t, err)
	other, err := testcluster.New(ctx, testcluster.Options{Members: 1, TLS: true, Dir: t.TempDir()})
	must(t, err)
	t.Cleanup(func() { must(t, other.Close()) })
	foreign, err := other.IssueFor(tlsauth.Writer, "chosen-by-a-stranger", -time.Hour)
	must(t, err)
	reader, charger := p.token(ctx, "look", "reader"), p.issue(tlsauth.Charger, "gate")
	readers := &secured{t: t, cluster: p.cluster, program: p.line.program, files: p.issue(tlsauth.Reader, "watcher")}

	// Health checks and the status of a reader are no failures.
	for _, address := range []string{m.ClientAddress, m.OperatorAddress, m.HTTPAddress, m.RedisAddress} {
		conn, err := net.Dial("tcp", address)
		must(t, err)
		must(t, conn.Close())
	}
	p.page(ctx, "https://"+m.HTTPAddress+"/", none)
	p.page(ctx, "https://"+m.OperatorAddress+"/readyz", none)
	p.redis(none, patience, "PING")
	readers.ballast("status")
	p.line.found()
	if text := p.metrics(ctx); strings.Contains(text, "ballast_caller_failures_total{") || !strings.Contains(text, "ballast_raft_term") {
		t.Fatalf("healthy callers are counted:\n%s", text)
	}

	plaintext := func(address string) func() { return func() { p.page(ctx, "http://"+address+"/", nil) } }
	distrust := func(address string) func() { return func() { p.page(ctx, "https://"+address+"/", &tls.Config{}) } }
	list := func(ctx context.Context, address string, config *tls.Config) func() {
		return func() { _ = ledgersAt(ctx, p.grpc(address, config)) }
	}
	scrape := func(config *tls.Config) func() {
		return func() { p.page(ctx, "https://"+m.OperatorAddress+"/metrics", config) }
	}
	post := func(token client.Token, path, body string) func() {
		return func() { p.ask(ctx, m, token, http.MethodPost, path, body, client.NewID()) }
	}
	send := func(commands ...string) func() { return func() { p.redis(none, patience, commands...) } }
	const credit = `{"account":"in-usd","amount":"1.00"}`
	for series, call := range map[string]func(){
		"client handshake unknown":             plaintext(m.ClientAddress),
		"client no_credentials unknown":        list(ctx, m.ClientAddress, none),
		"client certificate_expired cert:old":  list(ctx, m.ClientAddress, p.showing(expired)),
		"client certificate_untrusted unknown": list(ctx, m.ClientAddress, p.showing(foreign)),
		"client token_refused unknown":         list(bearing(ctx, "wrong"), m.ClientAddress, none),
		"client denied cert:gate": func() {
			_, _ = ballastv1.NewMoneyServiceClient(p.grpc(m.ClientAddress, p.showing(charger))).ListTopUps(ctx, &ballastv1.ListTopUpsRequest{})
		},
		"client bad_request cert:gate": func() {
			large := &ballastv1.GetAccountsRequest{Ids: []string{strings.Repeat("x", 3<<20)}}
			_, _ = ballastv1.NewMoneyServiceClient(p.grpc(m.ClientAddress, p.showing(charger))).GetAccounts(ctx, large)
		},
		"member certificate_expired cert:old":   list(ctx, m.MemberAddress, p.showing(expired)),
		"operator handshake unknown":            distrust(m.OperatorAddress),
		"operator no_credentials unknown":       scrape(none),
		"operator certificate_expired cert:old": scrape(p.showing(expired)),
		"operator denied cert:gate":             scrape(p.showing(charger)),
		"http handshake unknown":                distrust(m.HTTPAddress),
		"http no_credentials unknown":           post("", "/v1/credits", credit),
		"http token_refused unknown":            post("wrong", "/v1/credits", credit),
		"http denied token:look":                post(reader, "/v1/credits", credit),
		"http bad_request token:look":           post(reader, "/v1/credits", "{"),
		"http bad_request unknown":              post("", "/v1/credit", credit),
		"redis handshake unknown":               plaintext(m.RedisAddress),
		"redis no_credentials unknown":          send("GET in-usd"),
		"redis token_refused unknown":           send("AUTH wrong"),
		"redis denied token:look":               send("AUTH "+string(reader), "BALLAST.CREDIT in-usd 1 some-id"),
		"redis bad_request unknown":             send("GET " + strings.Repeat("x", 1<<16)),
	} {
		p.counts(ctx, series, call)
	}
	text := p.metrics(ctx)
	if strings.Contains(text, "stranger") || strings.Contains(text, `caller="token:look",cause="denied",listener="client"`) {
		t.Errorf("a stranger has chosen a label, or a door's call is counted twice:\n%s", text)
	}
}

func TestACallerWhoseCertificateEndsIsAnnouncedAndThenHeard(t *testing.T) {
	t.Parallel()
	p, ctx := openPorts(t, 1)
	soon, err := p.cluster.IssueFor(tlsauth.Writer, "billing", 5*24*time.Hour+time.Hour)
	must(t, err)
	must(t, ledgersAt(ctx, p.grpc(p.member.ClientAddress, p.showing(soon))))
	p.statusSays("the certificate of the caller writer/billing expires in 5 days")
	p.reports(ctx, `ballast_caller_certificate_left_seconds{identity="writer/billing"} 43`, func() {})

	expired, err := p.cluster.IssueFor(tlsauth.Writer, "shop", -time.Hour)
	must(t, err)
	shop := p.grpc(p.member.ClientAddress, p.showing(expired))
	p.reports(ctx, callerFails, func() {
		if ledgersAt(ctx, shop) == nil {
			t.Fatal("an expired certificate is accepted")
		}
	})
	p.statusSays("calls of cert:shop to its client port have failed", "the caller's certificate has expired", "writer/shop expired")
	p.line.finds(ctx, map[string]string{"warning caller-fails " + p.member.Name: "cert:shop", "warning caller-certificate-ending": "writer/"})

	operator := ballastv1.NewOperatorServiceClient(p.grpc(p.member.ClientAddress, p.showing()))
	seen, err := operator.Status(bearing(ctx, p.token(ctx, "acme", "reader", "eur")), &ballastv1.StatusRequest{})
	must(t, err)
	if text := seen.String(); strings.Contains(text, "shop") || strings.Contains(text, "billing") {
		t.Errorf("a tenant learns the names of other callers: %s", text)
	}
}

func TestCallersWithShortDeadlinesAreHeard(t *testing.T) {
	t.Parallel()
	p, ctx := openPorts(t, 1)
	const deadline = 100 * time.Millisecond
	shop, library := p.token(ctx, "shop", "writer"), dial(t, p.cluster, tlsauth.Writer)
	generated := ballastv1.NewMoneyServiceClient(p.grpc(p.member.ClientAddress, p.showing(p.issue(tlsauth.Writer, "java"))))
	must(t, p.member.SetFaults(faults.Faults{LogStall: 2 * deadline}))
	hurried := func(call func(context.Context)) func() {
		return func() {
			ctx, cancel := context.WithTimeout(ctx, deadline)
			defer cancel()
			call(ctx)
		}
	}
	p.counts(ctx, "client deadline cert:writer", hurried(func(ctx context.Context) { _, _ = library.Credit(ctx, "in-usd", 1) }))
	p.counts(ctx, "client deadline cert:java", hurried(func(ctx context.Context) {
		credit := client.NewCredit("in-usd", 1)
		credit.Id = client.NewID()
		_, _ = generated.Submit(ctx, &ballastv1.SubmitRequest{Operations: []*ballastv1.Operation{credit}})
	}))
	p.counts(ctx, "redis deadline token:shop", func() {
		p.redis(p.showing(), deadline, "AUTH "+string(shop), "BALLAST.CREDIT in-usd 1 "+client.NewID())
	})
	overHTTP := hurried(func(ctx context.Context) {
		p.ask(ctx, p.member, shop, http.MethodPost, "/v1/credits", `{"account":"in-usd","amount":"1.00"}`, client.NewID())
	})
	p.counts(ctx, "http deadline token:shop", overHTTP)
	p.reports(ctx, callerFails, overHTTP)
	p.statusSays("calls of token:shop to its http port have failed", "the caller stops waiting before the answer")
}

func TestTheDoctorTriesTheAddressesOfCallers(t *testing.T) {
	t.Parallel()
	p, _ := openPorts(t, 1)
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, closed.Close())
	// A balancer at an address that the member's certificate does not list.
	balancer, err := tls.Listen("tcp", "127.0.0.1:0", p.showing(p.member.TLS))
	must(t, err)
	defer balancer.Close()
	go func() {
		if conn, err := balancer.Accept(); err == nil {
			_, _ = io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	_, port, _ := net.SplitHostPort(balancer.Addr().String())
	out, _, _ := p.line.ballast("cluster", "doctor", "-o", "csv",
		"--address", closed.Addr().String(), "--address", "localhost:"+port, "--address", p.member.ClientAddress)
	for _, want := range []string{"cannot connect to " + closed.Addr().String(), "handshake with localhost:" + port + " fails"} {
		if !strings.Contains(out, want) || strings.Count(out, "warning,address-fails") != 2 || strings.Contains(out, "note,address-fails") {
			t.Errorf("want %q and one more such warning:\n%s", want, out)
		}
	}
	_, errs, code := p.line.ballast("cluster", "doctor", "--address", "https://example")
	if code != 2 || !strings.Contains(errs, "HOST:PORT") {
		t.Errorf("a URL as the address: exit %d, %s", code, errs)
	}
}

func TestHTTPClosesIdleConnectionsAsConfigured(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, HTTP: true, Config: map[string]string{"http_idle_timeout": "1s"}})
	conn, err := net.Dial("tcp", cluster.Member(1).HTTPAddress)
	must(t, err)
	defer conn.Close()
	_, err = io.WriteString(conn, "GET /v1/ledgers HTTP/1.1\r\nHost: localhost\r\n\r\n")
	must(t, errors.Join(err, conn.SetDeadline(time.Now().Add(25*time.Second))))
	answer, err := io.ReadAll(conn)
	if err != nil || !strings.HasPrefix(string(answer), "HTTP/1.1 ") || strings.Contains(string(answer), "close") {
		t.Errorf("want an answer that keeps the connection, and then its end: %v\n%s", err, answer)
	}
}
