package split

import (
	"context"
	"encoding/base64"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// The workers before the split. The lease outlasts the answer for a slow card.
const (
	sinkCommand   = "ballast sink webhook --name mail --url https://shop.example/events"
	workerCommand = "ballast topup worker --processor https://shop.example/pay --lease 10m"
)

// fewElections suits a busy machine. A lease that is lost in an election would never end, because
// the test clock stands still.
var fewElections = map[string]string{"heartbeat_timeout": "3s", "election_timeout": "3s"}

func day(month time.Month, number int) time.Time {
	return time.Date(2027, month, number, 0, 0, 0, 0, time.UTC)
}

// shop has customers in the ledgers eu and us.
type shop struct {
	t         *testing.T
	programs  string
	service   *service
	old       *side
	sides     []*side // those that serve
	routes    map[string]*route
	customers []*customer
}

func openShop(t *testing.T) *shop {
	s := &shop{t: t, programs: testbuild.Programs(t, "ballast", "ballastd"), service: startService(t), routes: map[string]*route{}}
	s.old = s.newSide("old", testcluster.Start(t, testcluster.Options{TLS: true, Config: fewElections, Clock: day(time.January, 1)}))
	s.sides = []*side{s.old}
	operator, ctx := s.old.operator, within(t)
	must(t, testcluster.Until(ctx, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := operator.Operator().RaiseClusterVersion(ctx, 0)
		return err
	}))
	s.addTenant("eu", 200)
	s.addTenant("us", 40)
	s.old.startWorkers(sinkCommand + " --after 0\n" + workerCommand)
	s.each(func(c *customer) { c.signUp(ctx) })
	s.advance(day(time.January, 1).Add(time.Minute))
	for ledger := range s.routes { // each has a top-up that is open when the split begins
		_, err := operator.CreateAccount(ctx, ledger+"-slow", ledger, client.Limits{})
		must(t, err)
		_, err = operator.SetTopUpPolicy(ctx, ledger+"-slow", client.TopUpPolicy{Threshold: 1_00, Amount: 77_00})
		must(t, err)
	}
	return s
}

func (s *shop) addTenant(ledger string, customers int) {
	_, err := s.old.operator.CreateLedger(within(s.t), ledger, "USD", 2)
	must(s.t, err)
	terms := client.TokenTerms{Name: "shop-" + ledger, Role: "writer", Ledgers: []string{ledger}, Expires: time.Now().Add(time.Hour)}
	token, _, err := s.old.operator.Operator().CreateToken(within(s.t), terms)
	must(s.t, err)
	s.routes[ledger] = &route{client: s.old.connect(token)}
	for n := range customers {
		s.customers = append(s.customers, &customer{id: fmt.Sprint(ledger, "-", n), ledger: ledger, route: s.routes[ledger], fail: s.t.Error})
	}
}

func (s *shop) each(do func(*customer)) {
	var all sync.WaitGroup
	for _, c := range s.customers {
		all.Go(func() { do(c) })
	}
	all.Wait()
}

// startLoad lets each customer take a step a second. stop returns how many each has taken.
func (s *shop) startLoad() (stop func() map[string]int) {
	running, cancel := context.WithCancel(s.t.Context())
	var load sync.WaitGroup
	load.Go(func() {
		s.each(func(c *customer) {
			for wait.For(running, time.Second) == nil {
				c.step(s.t.Context())
			}
		})
	})
	s.t.Cleanup(func() {
		for _, r := range s.routes {
			r.resume(r.client) // a failed test may have left it paused
		}
		load.Wait()
	})
	s.awaitLoad()
	return func() map[string]int {
		cancel()
		load.Wait()
		steps := map[string]int{}
		for _, c := range s.customers {
			steps[c.id] = int(c.steps.Load())
		}
		return steps
	}
}

// awaitLoad waits until every customer has taken a whole step.
func (s *shop) awaitLoad() {
	before := map[*customer]int64{}
	for _, c := range s.customers {
		before[c] = c.steps.Load()
	}
	for _, c := range s.customers {
		eventually(s.t, c.id+" has taken a step", func() bool { return c.steps.Load() >= before[c]+2 })
	}
}

// advance moves the clocks, once no top-up is open, and waits for the top-ups that this opens.
func (s *shop) advance(to time.Time) {
	for _, side := range s.sides {
		side.awaitTopUps()
		_, err := side.operator.AdvanceClockTo(within(s.t), to)
		must(s.t, err)
		side.awaitTopUps()
	}
}

func (s *shop) live(days ...time.Time) {
	for _, at := range days {
		s.advance(at)
		s.each(func(c *customer) { c.step(s.t.Context()) })
	}
}

func (s *shop) finishJanuary() {
	s.service.answer("us-slow")
	s.each(func(c *customer) { c.endOldWork(s.t.Context()) })
	s.live(day(time.January, 2), day(time.January, 20), day(time.February, 1))
}

// finish lives until two months after the split.
func (s *shop) finish(r *runbook) outcome {
	s.live(day(time.February, 15), day(time.March, 2))
	o := outcome{answers: map[string][]string{}, balances: map[string][]string{}, journals: map[string][]string{}}
	for _, c := range s.customers {
		o.answers[c.id] = c.answers
	}
	for ledger, route := range s.routes {
		for a, err := range route.client.ListAccounts(within(s.t), client.Filter{Ledger: ledger}) {
			must(s.t, err)
			o.balances[a.GetId()] = []string{fmt.Sprint("posted ", a.GetPosted(), ", held ", a.GetHeld(), ", labels ", a.GetLabels())}
		}
	}
	for _, month := range []string{"2027-01", "2027-02"} {
		o.journals[month] = r.journals(month)
	}
	for _, side := range s.sides {
		side.awaitSink()
	}
	o.cards, o.events = s.service.records()
	return o
}

// side is a cluster with its workers.
type side struct {
	shop     *shop
	name     string
	cluster  *testcluster.Cluster
	operator *client.Client
	sink     *fixture.Process
}

func (s *shop) newSide(name string, cluster *testcluster.Cluster) *side {
	files, err := cluster.Issue(tlsauth.Operator, "test")
	must(s.t, err)
	operator := fixture.Connect(s.t, cluster, client.WithTLS(files.CA, files.Certificate, files.Key), client.WithTimeout(patience))
	return &side{shop: s, name: name, cluster: cluster, operator: operator}
}

func (s *side) connect(token client.Token) *client.Client {
	return fixture.Connect(s.shop.t, s.cluster, client.WithToken(s.cluster.Member(1).TLS.CA, token), client.WithTimeout(patience))
}

// env leads a program to the cluster, with a new certificate.
func (s *side) env(role tlsauth.Role, name string) []string {
	files, err := s.cluster.Issue(role, name)
	must(s.shop.t, err)
	return append(fixture.CertificateEnv(files), "BALLAST_ENDPOINTS="+strings.Join(s.cluster.Endpoints(), ","))
}

// startWorkers starts a process for each line.
func (s *side) startWorkers(commands string) {
	secret := "whsec_" + base64.StdEncoding.EncodeToString([]byte("the secret of the cluster "+s.name))
	commands = strings.ReplaceAll(commands, "https://shop.example", s.shop.service.url+"/"+s.name)
	for line := range strings.Lines(commands) {
		words := strings.Fields(line)
		spec := childproc.Spec{Path: filepath.Join(s.shop.programs, words[0]), Args: append(words[1:], "--timeout=1m")}
		if words[1] == "sink" {
			spec.Env = append(s.env(tlsauth.Reader, "webhook"), "BALLAST_WEBHOOK_SECRET="+secret)
			s.sink = fixture.Start(s.shop.t, spec)
		} else {
			spec.Env = append(s.env(tlsauth.Writer, "topup"), "BALLAST_PROCESSOR_SECRET="+secret)
			fixture.Start(s.shop.t, spec)
		}
	}
}

func (s *side) stopSink() {
	s.sink.Stop(patience)
	s.sink.WantExit(0)
}

func (s *side) awaitSink() {
	t := s.shop.t
	status, err := s.operator.Operator().LeaderStatus(within(t))
	must(t, err)
	eventually(t, "the sink has sent all events", func() bool {
		list, err := s.operator.Sinks(t.Context(), "mail")
		return err == nil && list.GetSinks()[0].GetPosition() >= status.GetJournalLength()
	})
}

func (s *side) awaitTopUps() {
	eventually(s.shop.t, "no top-up is open", func() bool {
		for range s.operator.ListTopUps(s.shop.t.Context(), false) { //nolint:errcheck // after an error too, the list is read again
			return false
		}
		return true
	})
}
