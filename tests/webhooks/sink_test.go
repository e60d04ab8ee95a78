package webhooks

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// event is what the tests read of a webhook.
type event struct {
	id   string
	Type string `json:"type"`
	Data struct {
		Sequence  uint64 `json:"sequence"`
		Account   string `json:"credit_account"`
		Reference string `json:"reference"`
		Amount    string `json:"amount"`
		Dispute   struct {
			Payment  uint64 `json:"payment_sequence"`
			Amount   string `json:"amount"`
			Currency string `json:"currency"`
		} `json:"chargeback"`
	} `json:"data"`
}

// receiver keeps the events that it has accepted, with repeats.
type receiver struct {
	*service
	mu       sync.Mutex
	accepted []event
}

// receive starts a receiver, whose status for each event comes from a function.
func (b *bank) receive(status func(event) int) *receiver {
	r := &receiver{}
	r.service = b.serve(func(w http.ResponseWriter, request *http.Request, body []byte) {
		e := event{id: request.Header.Get("webhook-id")}
		if err := json.Unmarshal(body, &e); err != nil {
			b.t.Error(err)
		}
		code := status(e)
		if code == http.StatusOK {
			r.mu.Lock()
			r.accepted = append(r.accepted, e)
			r.mu.Unlock()
		}
		w.WriteHeader(code)
	})
	return r
}

func acceptAll(event) int { return http.StatusOK }

func (r *receiver) events() []event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.accepted)
}

func (r *receiver) first(sequence uint64) int {
	return slices.IndexFunc(r.events(), func(e event) bool { return e.Data.Sequence == sequence })
}

func (b *bank) awaitEvents(r *receiver, sequences ...uint64) {
	b.t.Helper()
	b.until(fmt.Sprint("the receiver has the entries ", sequences), func() bool {
		return !slices.ContainsFunc(sequences, func(s uint64) bool { return r.first(s) < 0 })
	})
}

// startSink sends the credits of the ledger with the sink's name.
func (b *bank) startSink(caller []string, name string, r *receiver, flags ...string) *process {
	return b.start(caller, append([]string{
		"sink", "webhook", "--name", name, "--ledger", name, "--url", r.url, "--kind=credit", "--after=0", "--lease=1s",
	}, flags...)...)
}

func (b *bank) sink(name string) *ballastv1.Sink {
	b.t.Helper()
	found, err := b.client.Sinks(b.ctx(), name)
	must(b.t, err)
	return append(found.GetSinks(), nil)[0]
}

func (b *bank) awaitSaved(name string, sequence uint64) {
	b.t.Helper()
	b.until("the position is saved", func() bool { return b.sink(name).GetPosition() >= sequence })
}

func TestSink(t *testing.T) {
	b := openBank(t, 1)
	b.run("killed", testKilled)
	b.run("rejected", testRejected)
	b.run("signed", testSigned)
	b.run("gateway", testGateway)
	b.run("owned", testOwned)
	b.run("idle", testIdle)
	b.run("hasty", testHasty)
	b.run("returned", testReturned)
	b.run("ledgers", testSeveralLedgers)
	b.run("taken", testTakenName)
	b.run("restarted", testRivalDuringARestart)
	b.run("changed", testChangedTarget)
	b.run("limited", testHeldBackIsADefault)
}

// Both halves of a sink with separate renewals send only the events of the chosen ledgers.
func testSeveralLedgers(b *bank, name string) {
	second, other := name+"-second", name+"-other"
	for _, ledger := range []string{second, other} {
		_, err := b.client.CreateLedger(b.ctx(), ledger, "USD", 2)
		must(b.t, err)
	}
	for _, ledger := range []string{other, name, second} {
		b.open(ledger, ledger+"-a")
		b.credit(ledger + "-a")
		_, err := b.client.SetAllowance(b.ctx(), ledger+"-a", client.Allowance{Amount: 100, Every: "month"})
		must(b.t, err)
	}
	last := b.credit(second + "-a")

	r := b.receive(acceptAll)
	b.startSink(b.hooks, name, r, "--ledger", second, "--kind=allowance_granted", "--separate-renewals")
	b.awaitSaved(name, last)
	got := map[string]bool{}
	for _, e := range r.events() {
		got[e.Type+" "+e.Data.Account] = true
	}
	want := []string{"allowance_granted ledgers-a", "allowance_granted ledgers-second-a", "credit ledgers-a", "credit ledgers-second-a"}
	if sent := slices.Sorted(maps.Keys(got)); !slices.Equal(sent, want) {
		b.t.Errorf("the sink has sent %q", sent)
	}
	b.startSink(b.hooks, name, r, "--ledger", "misspelt").WantExit(2, "there is no such ledger")
}

// A payout, a chargeback and its reversal arrive, and the money of a dispute is in its currency.
func testReturned(b *bank, name string) {
	const account = "returned-a"
	b.open(name, account)
	b.credit(account)
	_, pack, err := b.client.CreateGrant(b.ctx(), account, 500, client.GrantTerms{}, client.WithPrice(600, "JPY"))
	must(b.t, err)
	_, err = b.client.Payout(b.ctx(), account, 70)
	must(b.t, err)
	dispute, err := b.client.Chargeback(b.ctx(), client.Dispute{Sequence: pack.GetSequence(), Currency: "JPY"}, client.WithDisputed(300))
	must(b.t, err)
	won, err := b.client.ReverseAll(b.ctx(), dispute.GetSequence())
	must(b.t, err)

	r := b.receive(acceptAll)
	b.start(b.hooks, "sink", "webhook", "--name", name, "--ledger", name, "--url", r.url, "--kind=payout,chargeback,reversal", "--after=0")
	b.awaitEvents(r, won.GetSequence())
	var got []string
	for _, e := range r.events() {
		got = append(got, fmt.Sprintf("%s %s %v", e.Type, e.Data.Amount, e.Data.Dispute))
	}
	money := fmt.Sprintf("{%d 300 JPY}", pack.GetSequence())
	want := []string{"payout 0.70 {0  }", "chargeback 2.50 " + money, "reversal 2.50 " + money}
	if !slices.Equal(slices.Compact(got), want) {
		b.t.Errorf("got %q, want %q", got, want)
	}
}

// The sink gets SIGKILL before the receiver has an event, before it answers, and after the position
// is saved. TestKilledAtEveryStep in the sink's own package tries all the steps between these.
func testKilled(b *bank, name string) {
	accounts := []string{"killed-a", "killed-b", "killed-c"}
	b.open(name, accounts...)
	var sequences []uint64
	for i := range 60 {
		sequences = append(sequences, b.credit(accounts[i%3]))
	}
	var killAt atomic.Uint64
	arrived, killed := make(chan struct{}), make(chan int)
	r := b.receive(func(e event) int {
		if killAt.CompareAndSwap(e.Data.Sequence, 0) {
			arrived <- struct{}{}
			return <-killed
		}
		return http.StatusOK
	})
	for i, status := range []int{http.StatusInternalServerError, http.StatusOK} {
		killAt.Store(sequences[10+30*i])
		p := b.startSink(b.hooks, name, r)
		select {
		case <-arrived:
		case <-b.ctx().Done():
			b.t.Fatal("the event did not arrive")
		}
		p.Kill()
		killed <- status
	}
	p := b.startSink(b.hooks, name, r)
	b.awaitSaved(name, sequences[59])
	p.Kill()
	before := len(r.events())
	sequences = append(sequences, b.credit(accounts[0]))
	b.startSink(b.hooks, name, r)
	b.awaitEvents(r, sequences...)

	events, ids := r.events(), map[string]uint64{}
	for _, e := range events {
		ids[e.id] = e.Data.Sequence
	}
	if len(ids) != len(sequences) || slices.ContainsFunc(events[before:], func(e event) bool { return e.Data.Sequence != sequences[60] }) {
		b.t.Errorf("%d ids for %d entries; after the last start came %v", len(ids), len(sequences), events[before:])
	}
	for i := 3; i < len(sequences); i++ {
		if r.first(sequences[i]) < r.first(sequences[i-3]) {
			b.t.Errorf("entry %d came before entry %d of the same account", sequences[i], sequences[i-3])
		}
	}
	b.t.Logf("killed 3 times: %d entries arrived in %d events with %d ids, in order for each account", len(sequences), len(events), len(ids))
	wantSignatures(b.t, signedWith(secret, r.all()...), nil)
}

func get(t *testing.T, url string) []byte {
	t.Helper()
	answer, err := http.Get(url)
	must(t, err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	must(t, err)
	return body
}

func testRejected(b *bank, name string) {
	b.open(name, "rejected-a")
	bad, worse := b.credit("rejected-a", client.WithReference("bad")), b.credit("rejected-a", client.WithReference("worse"))
	good := b.credit("rejected-a")
	var repaired atomic.Bool
	r := b.receive(func(e event) int {
		if e.Data.Reference == "" || e.Data.Reference == "bad" && repaired.Load() {
			return http.StatusOK
		}
		return http.StatusUnprocessableEntity
	})
	port, err := childproc.FreePorts(1)
	must(b.t, err)
	address := fmt.Sprintf("127.0.0.1:%d", port)
	b.startSink(b.hooks, name, r, "--give-up-after=1s", "--status-address", address, "--lease=3s")
	b.awaitEvents(r, good)
	b.credit("rejected-a")
	b.awaitSaved(name, good)

	b.start(b.reader, "sink", "failed", name).WantExit(0, fmt.Sprint(bad), fmt.Sprint(worse), "credit", "rejected-a", "422")
	b.start(b.operator, "sink", "delete", name).WantExit(1, "has given up on delivering 2 events")
	metrics := string(get(b.t, "http://"+address+"/metrics"))
	if !strings.Contains(metrics, "\nballast_sink_failed_events 2\n") {
		b.t.Error(metrics)
	}
	doctor := b.start(b.operator, "cluster", "doctor", "--sink", address)
	doctor.WantExit(doctor.ExitCode(), "sink-failed-events") // the exit code depends on the machine's health

	repaired.Store(true)
	b.start(b.hooks, "sink", "resend", name, "--entry", fmt.Sprint(good)).WantExit(1, "nothing was changed")
	b.start(b.hooks, "sink", "resend", name, "--all").WantExit(0, "2 events")
	b.awaitEvents(r, bad)
	b.until("one event is left", func() bool {
		failed := b.sink(name).GetFailed()
		return len(failed) == 1 && failed[0].GetSequence() == worse && !failed[0].GetResend()
	})
	b.start(b.hooks, "sink", "discard", name, "--entry", fmt.Sprint(worse)).WantExit(0, "1 event")
	if failed := b.sink(name).GetFailed(); len(failed) != 0 {
		b.t.Errorf("still listed: %v", failed)
	}
}

// A new sink with the default kinds, whose secret is rotated while it runs.
func testSigned(b *bank, name string) {
	b.open(name, "signed-0", "signed-1", "signed-2", "signed-3")
	warn := func(i int) uint64 {
		result, err := b.client.SetLowBalance(b.ctx(), fmt.Sprint("signed-", i), 500, client.WithReference("<Zoë & \"co\"> 💳"))
		must(b.t, err)
		return result.GetSequence() + 1
	}
	file := filepath.Join(b.t.TempDir(), "secrets")
	must(b.t, os.WriteFile(file, []byte(secret), 0o600))
	r := b.receive(acceptAll)
	warn(3) // before the sink exists
	p := b.start(b.hooks, "sink", "webhook", "--name", name, "--ledger", name, "--url", r.url, "--secret-file", file)
	b.until("the sink exists", func() bool { return b.sink(name) != nil })
	var last uint64
	for i, secrets := range []string{secret, newerSecret + "\n" + secret + "\n", newerSecret} {
		must(b.t, os.WriteFile(file, []byte(secrets), 0o600))
		last = warn(i)
		b.awaitEvents(r, last)
	}
	p.Stop(patience)
	p.WantExit(0)
	got := r.all()
	if len(got) != 3 || r.events()[0].Type != "low_balance" || b.sink(name).GetHolder() != "" {
		b.t.Fatalf("got %v; the sink is %v", got, b.sink(name))
	}
	changed := got[0]
	changed.Body = strings.Replace(changed.Body, "5.00", "6.00", 1)
	wantSignatures(b.t, slices.Concat(signedWith(secret, got[0], got[1]), signedWith(newerSecret, got[1], got[2])),
		slices.Concat(signedWith(secret, got[2], changed), signedWith(newerSecret, got[0])))

	url := fmt.Sprintf("https://%s/v1/feed?after_sequence=%d&accounts=signed-2", b.cluster.Member(1).HTTPAddress, last-1)
	request, err := http.NewRequestWithContext(b.ctx(), http.MethodGet, url, nil)
	must(b.t, err)
	request.Header.Set("Authorization", "Bearer "+string(b.token))
	feed, err := (&http.Transport{TLSClientConfig: trusting(b.t, b.authority), DisableKeepAlives: true}).RoundTrip(request)
	must(b.t, err)
	defer feed.Body.Close()
	var part struct {
		Entries []json.RawMessage `json:"entries"`
	}
	for parts := json.NewDecoder(feed.Body); len(part.Entries) == 0; {
		must(b.t, parts.Decode(&part))
	}
	if !strings.HasSuffix(got[2].Body, `"data":`+string(part.Entries[0])+"}") {
		b.t.Errorf("the event is\n%s\nand the feed has\n%s", got[2].Body, part.Entries[0])
	}
}

// The tokens are the two secrets, which no process of a test may print.
func testGateway(b *bank, name string) {
	b.open(name, "gateway-a")
	sequence := b.credit("gateway-a")
	gateway := b.serve(func(w http.ResponseWriter, r *http.Request, _ []byte) {
		if got := r.Header.Get("Authorization"); got != "Bearer "+newerSecret {
			http.Error(w, got+" has expired", http.StatusUnauthorized)
		}
	})
	file := filepath.Join(b.t.TempDir(), "authorization")
	must(b.t, os.WriteFile(file, []byte("Bearer "+secret+"\n"), 0o600))
	b.startSink(b.hooks, name, &receiver{service: gateway}, "--authorization-file", file)
	b.until("the gateway has refused the old token", func() bool { return len(gateway.all()) > 0 })
	must(b.t, os.WriteFile(file, []byte("Bearer "+newerSecret+"\r\n"), 0o600))
	b.awaitSaved(name, sequence)
	if record := b.sink(name).String(); strings.Contains(record, "Bearer") {
		b.t.Errorf("the sink's record has a token: %s", record)
	}
}

func trusting(t *testing.T, file string) *tls.Config {
	t.Helper()
	authority, err := os.ReadFile(file)
	must(t, err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(authority)
	return config
}

func testOwned(b *bank, name string) {
	b.open(name, "owned-a")
	r := b.receive(acceptAll)
	p := b.startSink(b.hooks, name, r)
	b.awaitSaved(name, b.credit("owned-a"))

	const denied = `belongs to "token:hooks"`
	b.startSink(b.reader, name, r).WantExit(1, denied) // at once, and not when it should take over
	p.Stop(patience)
	b.startSink(b.reader, name, r).WantExit(1, denied, "ballast sink set owned --owner support")
	b.start(b.writer, "sink", "set", name, "--after=0").WantExit(1, denied)
	b.start(b.hooks, "sink", "set", name, "--owner=support").WantExit(1, "operator")
	b.start(b.hooks, "sink", "delete", name).WantExit(1, "operator")
	b.start(b.hooks, "sink", "set", name, "--after=99999999").WantExit(1, "the newest entry")
	b.start(b.hooks, "sink", "webhook", "--name=a b", "--url", r.url).WantExit(1, "letters, digits")
	b.start(b.hooks, "sink", "webhook", "--name=a", "--url", r.url, "--ledger=none").WantExit(2, "no such ledger")
	b.start(b.hooks, "sink", "webhook", "--name=a", "--url", r.url, "--secret-file", secret).WantExit(2, "cannot be read")

	b.start(b.operator, "sink", "set", name, "--owner=support", "--after=0").WantExit(0)
	before := len(r.events())
	p = b.startSink(b.reader, name, r)
	b.until("the event is sent again", func() bool { return len(r.events()) > before })
	b.start(b.reader, "sink", "list").WantExit(0, name, "support")
	b.start(b.operator, "sink", "delete", name).WantExit(0)
	p.WantExit(1, "it was deleted")
}

// A save that changes nothing renews the lease, and keeps a quiet cluster's log and archive quiet.
func testIdle(b *bank, name string) {
	save := func(s *ballastv1.Sink) *ballastv1.SaveSinkResponse {
		answer, err := b.client.SaveSink(b.ctx(), &ballastv1.SaveSinkRequest{Sink: s})
		must(b.t, err)
		return answer
	}
	first := save(&ballastv1.Sink{Name: name, Holder: "one"}).GetSink()
	renewed := save(first)
	if !renewed.GetSaved() || renewed.GetSink().GetRevision() != first.GetRevision() || proto.Equal(b.sink(name), first) {
		b.t.Fatalf("%v was renewed as %v", first, renewed)
	}
	if first.Holder = "two"; save(first).GetSaved() {
		b.t.Error("a process that missed the renewal has taken over")
	}
}

// A caller cannot write to the log as fast as it likes.
func testHasty(b *bank, name string) {
	s, begun := &ballastv1.Sink{Name: name}, time.Now()
	for i := range 10 {
		s.Holder = fmt.Sprint(i)
		answer, err := b.client.SaveSink(b.ctx(), &ballastv1.SaveSinkRequest{Sink: s})
		must(b.t, err)
		s = answer.GetSink()
	}
	if took := time.Since(begun); took < 900*time.Millisecond || s.GetHolder() != "9" {
		b.t.Errorf("10 saves took %s, and left %v", took, s)
	}
}

// Two processes run while the leader is killed, and then the one that holds the lease.
func TestFailover(t *testing.T) {
	openBank(t, 3).run("failover", func(b *bank, name string) {
		b.open(name, "alice")
		r := b.receive(acceptAll)
		first := b.startSink(b.hooks, name, r, "--lease=2s")
		b.awaitSaved(name, b.credit("alice"))
		second := b.startSink(b.hooks, name, r, "--lease=2s")
		b.until("the second stands by", func() bool { return strings.Contains(first.Output()+second.Output(), "stands by") })

		leader, err := b.cluster.WaitLeader(b.ctx())
		must(b.t, err)
		must(b.t, leader.Kill())
		sequence := b.credit("alice")
		b.awaitSaved(name, sequence)
		if strings.Contains(b.sink(name).GetHolder(), fmt.Sprintf("/%d/", second.PID())) {
			first = second
		}
		first.Kill()
		b.awaitEvents(r, sequence, b.credit("alice"))
		must(b.t, leader.Start())
	})
}

// The sink keeps running while its cluster is restored from a backup.
func TestRestore(t *testing.T) {
	openBank(t, 1).run("restore", func(b *bank, name string) {
		b.open(name, "alice")
		r := b.receive(acceptAll)
		b.startSink(b.reader, name, r)
		kept := b.credit("alice")
		b.awaitSaved(name, kept)
		backup := filepath.Join(b.t.TempDir(), "backup")
		b.start(b.operator, "backup", backup).WantExit(0)
		lost := b.credit("alice")
		b.awaitSaved(name, lost)

		m := b.cluster.Member(1)
		must(b.t, m.Kill())
		must(b.t, m.Restore(b.ctx(), backup))
		must(b.t, m.Start())
		b.start(b.operator, "cluster", "finish-restore", "--no-source", "--yes").WantExit(0)
		if again := b.credit("alice", client.WithReference("new")); again != lost {
			b.t.Fatalf("the new entry is %d, and the lost one was %d", again, lost)
		}
		isNew := func(e event) bool { return e.Data.Reference == "new" }
		b.until("the new entry arrives", func() bool { return slices.ContainsFunc(r.events(), isNew) })
		events := r.events()
		if id := events[slices.IndexFunc(events, isNew)].id; id == events[r.first(lost)].id {
			b.t.Errorf("two events have the id %s", id)
		}

		b.start(b.reader, "sink", "set", name, "--after=0").WantExit(0)
		b.until("the kept entry arrives again, with its id", func() bool {
			return slices.Contains(r.events()[len(events):], events[r.first(kept)])
		})

		// A process that still has a position of the old history cannot save it.
		for _, read := range []client.Position{{Sequence: lost + 1}, {Sequence: lost, Link: 1}} {
			_, err := b.client.SaveSink(b.ctx(), &ballastv1.SaveSinkRequest{
				Sink: &ballastv1.Sink{Name: "other"}, ReadSequence: read.Sequence, ReadLink: read.Link,
			})
			if !strings.Contains(fmt.Sprint(err), "a restore has replaced") {
				b.t.Errorf("saving %v: %v", read, err)
			}
		}
	})
}
