package access_test

import (
	"context"
	"net"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// described returns the calls of all services that this program knows.
func described() (methods []string) {
	protoregistry.GlobalFiles.RangeFiles(func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				methods = append(methods, "/"+string(service.FullName())+"/"+string(service.Methods().Get(j).Name()))
			}
		}
		return true
	})
	slices.Sort(methods)
	return methods
}

// A call without a rule is refused for every caller. This test finds it before users do.
func TestTableHasEveryCall(t *testing.T) {
	var listed []string
	for method := range access.Rules() {
		listed = append(listed, method)
	}
	slices.Sort(listed)
	if all := described(); !slices.Equal(listed, all) || len(all) < 20 {
		t.Errorf("the table and the services differ:\ntable %q\nservices %q", listed, all)
	}
}

var roles = []tlsauth.Role{
	tlsauth.Reader, tlsauth.Writer, tlsauth.Operator, tlsauth.Member, tlsauth.Archiver, tlsauth.Charger, tlsauth.Worker,
}

// Every call by every role, over real connections, is answered as the rules say.
func TestWhoMayCallWhat(t *testing.T) {
	c := newCluster(t)
	address := c.serve()
	rules := access.Rules()
	for _, role := range roles {
		conn := c.connect(address, role)
		for _, method := range described() {
			t.Run(role.String()+method, func(t *testing.T) {
				err := call(t, conn, method)
				s := status.Convert(err)
				if rules[method].Allows(role) {
					if s.Code() != codes.Aborted || s.Message() != "reached by "+role.String()+" x" {
						t.Fatalf("refused: %v", err)
					}
					return
				}
				if s.Code() != codes.PermissionDenied || !strings.Contains(s.Message(), "needs the role") {
					t.Fatalf("got %v, want a refusal that names the role", err)
				}
				wantNotDone(t, s)
			})
		}
		if err := call(t, conn, "/ballast.v1.MoneyService/Mint"); status.Code(err) != codes.Unimplemented {
			t.Errorf("%s: a call that does not exist: %v", role, err)
		}
	}
}

func TestWhoMayLookAtWhat(t *testing.T) {
	guard := access.NewGuard(hclog.NewNullLogger())
	for page, rule := range access.Pages() {
		request := httptest.NewRequest("GET", page, nil)
		for _, role := range roles {
			if err := guard.CheckPage(request, tlsauth.Identity{Role: role}, nil); (err == nil) != rule.Allows(role) {
				t.Errorf("%s by %s: %v", page, role, err)
			}
		}
		if err := guard.CheckPage(request, tlsauth.Identity{}, context.Canceled); (err == nil) != rule.Public {
			t.Errorf("%s without a certificate: %v", page, err)
		}
	}
}

// The reference shows every role's calls. This test names the few that a worker has beyond reading.
func TestAWorkerMayCallLittleMoreThanAReader(t *testing.T) {
	var more []string
	for method, rule := range access.Rules() {
		if rule.Allows(tlsauth.Worker) && !rule.Allows(tlsauth.Reader) {
			more = append(more, path.Base(method))
		}
	}
	slices.Sort(more)
	if want := "GetPrecautions LeaseTopUps ReadLog ReadSnapshot Submit SubmitStream"; strings.Join(more, " ") != want {
		t.Errorf("a worker may also call %q, want %s", more, want)
	}
}

// Without a certificate of this cluster, a caller can only check whether a member is healthy.
func TestStrangersMayAskForHealthAlone(t *testing.T) {
	none := tlsauth.Identity{}
	for _, method := range described() {
		if method == "/grpc.health.v1.Health/Check" {
			if err := access.Rules().Check(method, none, context.Canceled); err != nil {
				t.Errorf("%s by nobody: %v", method, err)
			}
			continue
		}
		if err := access.Rules().Check(method, none, nil); status.Code(err) != codes.PermissionDenied {
			t.Errorf("%s by nobody: %v", method, err)
		}
		boss := tlsauth.Identity{Role: tlsauth.Operator}
		err := access.Rules().Check(method, boss, context.Canceled)
		if status.Code(err) != codes.Unauthenticated {
			t.Errorf("%s by somebody whose certificate was refused: %v", method, err)
		}
		wantNotDone(t, status.Convert(err))
	}
}

func wantNotDone(t *testing.T, s *status.Status) {
	t.Helper()
	for _, detail := range s.Details() {
		if f, ok := detail.(*ballastv1.Failure); ok && f.GetOutcome() == ballastv1.Outcome_OUTCOME_NOT_DONE {
			return
		}
	}
	t.Errorf("the refusal does not say that nothing was done: %v", s.Details())
}

// call makes a call without a message, as a stream, because all kinds of calls look the same on the
// wire.
func call(t *testing.T, conn *grpc.ClientConn, method string) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, method)
	if err != nil {
		return err
	}
	return stream.RecvMsg(nil)
}

// cluster makes certificates.
type cluster struct {
	t         *testing.T
	id        uuid.UUID
	authority *pki.Authority
	dir       string
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, id: uuid.New(), dir: t.TempDir()}
	var err error
	c.authority, err = pki.NewAuthority(c.id, time.Hour, time.Now())
	c.must(err)
	c.must(pki.Write(c.dir, "ca", c.authority.Pair()))
	return c
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) store(role tlsauth.Role) *tlsauth.Store {
	c.t.Helper()
	r := pki.Request{Identity: tlsauth.Identity{Cluster: c.id, Role: role, Name: "x"}, Life: time.Hour}
	if role == tlsauth.Member {
		r.Hosts = []string{"127.0.0.1"}
	}
	pair, err := c.authority.Issue(r, time.Now())
	c.must(err)
	dir := c.t.TempDir()
	c.must(pki.Write(dir, "x", pair))
	ca, _ := pki.Paths(c.dir, "ca")
	certificate, key := pki.Paths(dir, "x")
	store, err := tlsauth.Open(tlsauth.Files{CA: ca, Certificate: certificate, Key: key}, nil)
	c.must(err)
	return store
}

// serve serves every call, with the guard.
func (c *cluster) serve() string {
	c.t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	c.must(err)
	guard := access.NewGuard(hclog.NewNullLogger())
	guard.Bearers(knownTokens)
	reached := func(_ any, stream grpc.ServerStream) error {
		id, err := tlsauth.FromContext(stream.Context())
		if err != nil {
			return err
		}
		return status.Error(codes.Aborted, "reached by "+id.String())
	}
	s := grpc.NewServer(append(guard.ServerOptions(), grpc.UnknownServiceHandler(reached),
		grpc.Creds(c.store(tlsauth.Member).Server(nil, guard.Refused)))...)
	ended := make(chan struct{})
	go func() { defer close(ended); _ = s.Serve(l) }()
	c.t.Cleanup(func() { s.Stop(); <-ended })
	return l.Addr().String()
}

func (c *cluster) connect(address string, role tlsauth.Role) *grpc.ClientConn {
	c.t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(c.store(role).Client(nil)))
	c.must(err)
	c.t.Cleanup(func() { conn.Close() })
	return conn
}
