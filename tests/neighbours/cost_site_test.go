package neighbours

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// What the smaller cluster has.
const (
	siteLedgers = 1000
	siteKeys    = 1000
	siteGrants  = 2000
	siteHolds   = 5000
)

// site is a cluster of one member, with TLS and tokens.
type site struct {
	t      *testing.T
	member *testcluster.Member
	admin  *client.Client
	other  *client.Client // another tenant
	tokens map[sender]client.Token
	conn   *grpc.ClientConn
	http   *http.Client
	made   int
}

var program = flag.String("ballastd", "", "measure this ballastd, such as that of a release")

func newSite(t *testing.T, times int) *site {
	s := newEmptySite(t, time.Time{})
	s.fill(times)
	s.tokens = map[sender]client.Token{tenant: s.token("tenant", "writer", "usd", "eur"), operator: s.token("operator", "operator")}
	s.other = s.admin.As(s.token("other", "writer", "chf"))
	t.Cleanup(func() { must(t, s.other.Close()) })
	return s
}

// newEmptySite starts a site. It has a test clock unless clock is zero.
func newEmptySite(t *testing.T, clock time.Time) *site {
	cluster := testcluster.Start(t, testcluster.Options{
		Members: 1, TLS: true, HTTP: true, Config: map[string]string{"log_level": "warn"}, Clock: clock, Program: *program,
	})
	files, err := cluster.Issue(tlsauth.Operator, "admin")
	must(t, err)
	s := &site{t: t, member: cluster.Member(1)}
	s.admin, err = client.New(cluster.Endpoints(), client.WithTLS(files.CA, files.Certificate, files.Key), client.WithTimeout(time.Minute))
	must(t, err)
	config := tlsConfig(t, files)
	s.conn, err = grpc.NewClient("passthrough:///"+s.member.ClientAddress, grpc.WithTransportCredentials(credentials.NewTLS(config.Clone())))
	must(t, err)
	s.http = &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableCompression: true}}
	must(t, testcluster.Until(t.Context(), "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := s.admin.Operator().RaiseClusterVersion(ctx, 0)
		return err
	}))
	t.Cleanup(func() {
		s.http.CloseIdleConnections()
		must(t, errors.Join(s.admin.Close(), s.conn.Close()))
	})
	return s
}

func tlsConfig(t *testing.T, files tlsauth.Files) *tls.Config {
	authority, err := os.ReadFile(files.CA)
	must(t, err)
	pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	must(t, err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(authority)
	return config
}

func (s *site) token(name, role string, ledgers ...string) client.Token {
	terms := client.TokenTerms{Name: name, Role: role, Ledgers: ledgers, Expires: time.Now().Add(time.Hour)}
	secret, _, err := s.admin.Operator().CreateToken(s.t.Context(), terms)
	must(s.t, err)
	return secret
}

func (s *site) submit(ops ...*ballastv1.Operation) (all []*ballastv1.Result) {
	for some := range slices.Chunk(ops, 4000) {
		results, err := s.admin.Submit(s.t.Context(), some...)
		must(s.t, err)
		for i, r := range results {
			must(s.t, client.AsRefusal(some[i], r))
		}
		all = append(all, results...)
	}
	return all
}

func openAccount(id, ledger string) *ballastv1.Operation {
	return client.NewCreateAccount(id, ledger, client.Limits{})
}

func newGrant(account string, options ...client.OpOption) *ballastv1.Operation {
	return client.NewCreateGrant(account, 100, client.GrantTerms{Expires: client.Expiry{In: time.Hour}}, options...)
}

func newHold(account string, options ...client.OpOption) *ballastv1.Operation {
	return client.NewHold(account, 1, client.HoldTerms{Timeout: time.Hour}, options...)
}

func newPolicy(account string) *ballastv1.Operation {
	return client.NewSetTopUpPolicy(account, client.TopUpPolicy{Threshold: 1, Amount: 500, BackOff: time.Hour, KeyLifetime: time.Hour})
}

func (s *site) fill(times int) {
	ops := []*ballastv1.Operation{
		client.NewCreateLedger("usd", "USD", 2), client.NewCreateLedger("eur", "EUR", 2), client.NewCreateLedger("chf", "CHF", 2),
		openAccount("org", "usd"), client.NewCredit("org", 1e12), newGrant("org"),
		openAccount("debtor", "usd"), client.NewCharge("debtor", 1e9),
		client.NewCreateChildAccount("mine", "org"), client.NewCreateChildAccount("quiet", "org"), client.NewDebit("quiet", 1), newHold("quiet"),
		openAccount("eva", "eur"), client.NewSetAllowance("eva", client.Allowance{Amount: 100, Every: client.Month}), newPolicy("eva"),
		client.NewSetCaps("eva", client.Caps{Calendar: []client.CalendarCap{{Period: client.Day, Limit: 1 << 40}}}),
		openAccount("neighbour", "chf"), client.NewCredit("neighbour", 1e12),
	}
	for i := range times * siteLedgers {
		name := fmt.Sprint("tenant-", i)
		ops = append(ops, client.NewCreateLedger(name, "USD", 2), openAccount(name, name))
	}
	for i := range times * siteKeys {
		ops = append(ops, client.NewCreateChildAccount(fmt.Sprint("key-", i), "org"))
	}
	for i := range times * siteGrants {
		ops = append(ops, newGrant(fmt.Sprint("tenant-", i%(times*siteLedgers))))
	}
	for i := range times * siteHolds {
		ops = append(ops, newHold(fmt.Sprint("key-", i%(times*siteKeys))))
	}
	s.submit(ops...)
}

// fresh makes n things for a word of a job, and returns their names.
func (s *site) fresh(word string, n int) []string {
	names := make([]string, n)
	var ops []*ballastv1.Operation
	for i := range names {
		s.made++
		name := fmt.Sprint("new-", s.made)
		switch word {
		case "NAME":
		case "NUMBER":
			name = strconv.Itoa(s.made)
		case "MONTH":
			name = time.Now().UTC().Format("2006-01")
		case "ID":
			name = client.NewID()
		case "CODE":
			_, err := s.admin.NameCode(s.t.Context(), "usd", uint32(s.made), name)
			must(s.t, err)
		case "ACCOUNT":
			ops = append(ops, openAccount(name, "usd"))
		case "KEY":
			ops = append(ops, client.NewCreateChildAccount(name, "org"))
		case "HOLD":
			ops = append(ops, newHold("mine", client.ID(name)))
		case "GRANT":
			ops = append(ops, openAccount(name, "usd"), newGrant(name, client.ID(name)))
		case "CHARGE":
			ops = append(ops, client.NewDebit("mine", 1, client.ID(name), client.WithReference(name)))
		case "ENTRY":
			ops = append(ops, client.NewDebit("mine", 1))
		case "DUE", "TOPUP": // a top-up that is due, and one that is leased
			ops = append(ops, openAccount(name, "usd"), newPolicy(name))
		}
		names[i] = name
	}
	results := s.submit(ops...)
	switch word {
	case "ENTRY":
		for i, r := range results {
			names[i] = strconv.FormatUint(r.GetSequence(), 10)
		}
	case "TOPUP":
		leased, err := s.admin.LeaseTopUps(s.t.Context(), "worker", uint32(n), 10*time.Minute)
		must(s.t, err)
		for i, topUp := range leased {
			names[i] = topUp.GetId()
		}
	}
	return names
}

var (
	words    = regexp.MustCompile(`\b(NAME|NUMBER|MONTH|ID|CODE|ACCOUNT|KEY|HOLD|GRANT|ENTRY|CHARGE|DUE|TOPUP)\b`)
	inBraces = regexp.MustCompile(`\{\w+\}`)
)

// prepare returns the requests for one measurement of a job.
func (s *site) prepare(name string) (requests []func() error) {
	j, made := jobs[name], map[string][]string{}
	for _, word := range words.FindAllString(j.id+" "+j.text, -1) {
		made[word] = s.fresh(word, repeats)
	}
	for i := range repeats {
		fill := func(text string) string {
			return words.ReplaceAllStringFunc(text, func(word string) string { return made[word][i] })
		}
		requests = append(requests, func() (err error) {
			ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
			defer cancel()
			if method, path, isRoute := strings.Cut(name, " "); isRoute {
				err = s.ask(ctx, method, inBraces.ReplaceAllString(path, fill(cmp.Or(j.id, "mine"))), fill(j.text), s.tokens[j.by])
			} else {
				err = s.call(ctx, name, fill(cmp.Or(j.text, "{}")), s.tokens[j.by])
			}
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		})
	}
	return requests
}

// ask reads the first line of a route's answer. Only the feed has more.
func (s *site) ask(ctx context.Context, method, path, body string, token client.Token) error {
	if method == http.MethodGet {
		path, body = path+body, ""
	}
	request, err := http.NewRequestWithContext(ctx, method, "https://"+s.member.HTTPAddress+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+string(token))
	if method == http.MethodPost && path != "/v1/batch" {
		request.Header.Set("Idempotency-Key", client.NewID())
	}
	response, err := s.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	line, err := bufio.NewReader(response.Body).ReadString('\n')
	if response.StatusCode != http.StatusOK || strings.Contains(line, `"detail"`) {
		return fmt.Errorf("%s: %s", response.Status, line)
	}
	return err
}

// call reads all answers to a call, or the first one of a watch.
func (s *site) call(ctx context.Context, name, text string, token client.Token) error {
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("ballast.v1." + name))
	if err != nil {
		return err
	}
	method := found.(protoreflect.MethodDescriptor)
	request := dynamicpb.NewMessage(method.Input())
	if err := protojson.Unmarshal([]byte(text), request); err != nil {
		return err
	}
	stream, err := s.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true},
		"/ballast.v1."+strings.Replace(name, ".", "/", 1), grpc.PerRPCCredentials(token))
	if err != nil {
		return err
	}
	if err := errors.Join(stream.SendMsg(request), stream.CloseSend()); err != nil && !errors.Is(err, io.EOF) { // the answer says why
		return err
	}
	for {
		answer := dynamicpb.NewMessage(method.Output())
		switch err := stream.RecvMsg(answer); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil, method.Name() == "Watch":
			return err
		case strings.HasPrefix(string(method.Name()), "Submit") && !strings.Contains(answer.String(), "RESULT_CODE_APPLIED"):
			return fmt.Errorf("the answer is %v", answer)
		}
	}
}

var allocatedBytes = regexp.MustCompile(`(?m)^go_memstats_alloc_bytes_total (\S+)$`)

// allocated returns how many bytes the member has allocated since its start.
func (s *site) allocated() int64 {
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, "https://"+s.member.OperatorAddress+"/metrics", nil)
	must(s.t, err)
	response, err := s.http.Do(request)
	must(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(s.t, err)
	found := allocatedBytes.FindSubmatch(text)
	if found == nil {
		s.t.Fatalf("the metrics lack the allocated bytes: %.200s", text)
	}
	bytes, err := strconv.ParseFloat(string(found[1]), 64)
	must(s.t, err)
	return int64(bytes)
}

// processorTime returns how long the member's threads have run. /proc/PID/stat is too coarse.
func (s *site) processorTime() (sum time.Duration) {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", s.member.PID()))
	if err != nil || len(threads) == 0 {
		s.t.Skip("this kernel does not count the time of threads")
	}
	for _, path := range threads {
		var ran time.Duration
		if text, err := os.ReadFile(path); err == nil { // the thread may have ended
			_, err = fmt.Sscan(string(text), &ran)
			must(s.t, err)
		}
		sum += ran
	}
	return sum
}
