package webhooks

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// awaitWorkers waits until each of the five workers has so many processes, all up to date, of which
// one is active. Top-up workers are all active.
func (b *bank) awaitWorkers(processes int) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), "the workers have settled", func(ctx context.Context) error {
		list, err := b.client.Operator().Workers(ctx)
		if err != nil {
			return err
		}
		unsettled := slices.ContainsFunc(list.GetWorkers(), func(w *ballastv1.Worker) bool {
			active := slices.DeleteFunc(slices.Clone(w.GetProcesses()), (*ballastv1.WorkerProcess).GetStandby)
			behind := slices.ContainsFunc(active, func(p *ballastv1.WorkerProcess) bool { return p.GetLagEntries() > 0 || p.GetProblem() != "" })
			return behind || len(w.GetProcesses()) != processes || w.GetKind() != "topup" && len(active) != min(processes, 1)
		})
		if unsettled || len(list.GetWorkers()) != 5 {
			return fmt.Errorf("found %v", list)
		}
		return nil
	}))
}

func (b *bank) wantMetrics(lines ...string) {
	b.t.Helper()
	leader, err := b.cluster.WaitLeader(b.ctx())
	must(b.t, err)
	files, err := b.cluster.Issue(tlsauth.Reader, "prometheus")
	must(b.t, err)
	own, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	must(b.t, err)
	authority, err := os.ReadFile(files.CA)
	must(b.t, err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{own}, MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(authority)
	request, err := http.NewRequestWithContext(b.ctx(), http.MethodGet, "https://"+leader.OperatorAddress+"/metrics", nil)
	must(b.t, err)
	response, err := (&http.Transport{TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(request)
	must(b.t, err)
	page, err := io.ReadAll(response.Body)
	must(b.t, errors.Join(err, response.Body.Close()))
	for _, line := range lines {
		if !strings.Contains(string(page), line) {
			b.t.Errorf("the leader's metrics lack %s", line)
		}
	}
}

func TestEveryWorkerHasAStandby(t *testing.T) {
	b := openBank(t, 3)
	connect := pgtest.Start(t).Database(t, "books")
	_, err := b.client.CreateLedger(b.ctx(), "usd", "USD", 2)
	must(t, err)
	b.open("usd", "ann")
	files, err := b.cluster.Issue(tlsauth.Archiver, "archive")
	must(t, err)
	archiver := []string{
		"BALLAST_CA=" + files.CA, "BALLAST_CERT=" + files.Certificate, "BALLAST_KEY=" + files.Key, "PATH=" + testbuild.Programs(t, "ballastd"),
	}
	target := t.TempDir()
	receiver := b.serve(func(http.ResponseWriter, *http.Request, []byte) {})
	host := func() []*process {
		return []*process{
			b.start(archiver, "archive", "verify", target, "--every=5s", "--output=json"),
			b.start(archiver, "archive", "run", target, "--standby"),
			b.start(b.hooks, "sink", "webhook", "--name=mail", "--kind=credit", "--url", receiver.url),
			b.start(b.writer, "topup", "worker", "--processor", receiver.url),
			b.start(b.reader, "sink", "postgres", "--connect", connect, "--create-if-missing"),
		}
	}
	first := host()
	b.awaitWorkers(1)
	second := host()
	b.awaitWorkers(2)
	status := b.start(b.reader, "status")
	status.WantExit(0, "postgres books.ballast", "webhook mail", "standby")
	t.Log("\n" + status.Output())
	for _, kind := range workerkind.Kinds {
		needsBroker := kind.Name == workerkind.Kafka || kind.Name == workerkind.NATS // see TestKills in tests/brokers
		if !needsBroker && !strings.Contains(status.Output(), "\n"+kind.Name+" ") {
			t.Errorf("no %s runs with TLS and the role %s: start one in this test", kind.Name, kind.Role)
		}
	}
	b.wantMetrics(`ballast_workers_running{kind="webhook",worker="mail"} 2`, `ballast_workers_active{kind="webhook",worker="mail"} 1`)
	b.start(b.operator, "cluster", "forget-worker", "topup", "all").WantExit(1, "still runs")
	if sinks, err := b.client.Sinks(b.ctx(), ""); err != nil || len(sinks.GetSinks()) != 1 {
		t.Errorf("other workers are listed as sinks: %v, %v", sinks, err)
	}

	leader, err := b.cluster.WaitLeader(b.ctx())
	must(t, err)
	must(t, leader.Kill())
	for _, p := range first {
		p.Kill()
	}
	sequence := b.credit("ann")
	b.awaitWorkers(1)
	pgtest.Await(t, connect, fmt.Sprintf("(SELECT sequence = %d FROM ballast.position)", sequence))
	b.until("the webhook arrives", func() bool { return len(receiver.all()) > 0 })
	b.until("the standby restores the credit", func() bool {
		return strings.Contains(strings.ReplaceAll(second[0].Output(), " ", ""), fmt.Sprintf(`"sequence":%d,`, sequence))
	})

	// A leader that has never heard of the workers misses them all the same.
	for _, p := range second {
		p.Kill()
	}
	for _, m := range b.cluster.Members {
		if m != leader {
			must(t, m.Kill())
		}
		must(t, m.Start())
	}
	b.until("the leader has listened for long enough", func() bool {
		list, err := b.client.Operator().Workers(b.ctx())
		return err == nil && !list.GetIncomplete()
	})
	b.awaitWorkers(0)
	b.wantMetrics(`ballast_workers_active{kind="topup",worker="all"} 0`)
	b.start(b.operator, "cluster", "doctor").WantExit(1, "worker-down", "topup all")
	b.start(b.operator, "cluster", "forget-worker", "topup", "all").WantExit(0, "forgotten")
	status = b.start(b.reader, "status")
	status.WantExit(0, "missing", "the worker postgres books.ballast has no active process")
	if strings.Contains(status.Output(), "topup") {
		t.Error("the worker is not forgotten")
	}
}

func TestReportsOfWorkers(t *testing.T) {
	b := openBank(t, 1)
	reader, err := client.New(b.cluster.Endpoints(), client.WithToken(b.authority, b.token))
	must(t, err)
	t.Cleanup(func() { must(t, reader.Close()) })
	p := &ballastv1.WorkerProcess{Id: "1"}
	for says, report := range map[string]*ballastv1.ReportWorkerRequest{
		"needs the role archiver":          {Kind: "archiver", Name: "a", Process: p},
		"lower-case letters":               {Kind: "Mail", Name: "a", Process: p},
		"1 to 48 bytes":                    {Kind: "postgres", Name: strings.Repeat("a", 49), Process: p},
		"control characters":               {Kind: "postgres", Name: "a\n", Process: p},
		"the id of the process is missing": {Kind: "postgres", Name: "a"},
	} {
		if _, err := reader.ReportWorker(b.ctx(), report); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v: %v, want %q", report, err, says)
		}
	}
}

func TestASinkOfAnUnknownKind(t *testing.T) {
	b := openBank(t, 1)
	reader, err := client.New(b.cluster.Endpoints(), client.WithToken(b.authority, b.token))
	must(t, err)
	t.Cleanup(func() { must(t, reader.Close()) })
	_, err = reader.SaveSink(b.ctx(), &ballastv1.SaveSinkRequest{Sink: &ballastv1.Sink{Name: "pulsar/events"}})
	must(t, err)
	report := &ballastv1.ReportWorkerRequest{
		Kind: "pulsar", Name: "events", Process: &ballastv1.WorkerProcess{Id: "1", Host: "web-1", Version: "3.1", Problem: "no broker"},
	}
	_, err = reader.ReportWorker(b.ctx(), report)
	must(t, err)
	b.start(b.reader, "status").WantExit(0, "the worker pulsar events on web-1 has a problem (no broker)")
	_, err = reader.ReportWorker(b.ctx(), report)
	must(t, err)
	b.wantMetrics(`ballast_workers_failing{kind="pulsar",worker="events"} 1`)
	b.start(b.reader, "sink", "list").WantExit(0, "pulsar/events")
	b.start(b.operator, "cluster", "forget-worker", "pulsar", "events").WantExit(2, "ballast sink delete pulsar/events")
	b.start(b.operator, "cluster", "forget-worker", "postgress", "books").WantExit(1, "there is no worker")
	b.start(b.operator, "sink", "delete", "pulsar/events").WantExit(0)
}

func TestATokenIsAnnouncedAndReplacedUnderASink(t *testing.T) {
	b := openBank(t, 1)
	_, err := b.client.CreateLedger(b.ctx(), "usd", "USD", 2)
	must(t, err)
	b.open("usd", "ann")
	file := filepath.Join(t.TempDir(), "token")
	caller := []string{"BALLAST_CA=" + b.authority, "BALLAST_TOKEN_FILE=" + file}
	b.start(caller, "status").WantExit(2, "no such file")
	must(t, os.WriteFile(file, []byte(b.token), 0o600))
	b.start(slices.Concat(caller, b.hooks), "status").WantExit(2, "Unset one")
	receiver := b.serve(func(http.ResponseWriter, *http.Request, []byte) {})
	sink := b.start(caller, "sink", "webhook", "--name=mail", "--kind=credit", "--after=0", "--url", receiver.url)
	b.credit("ann")
	b.until("the first webhook arrives", func() bool { return len(receiver.all()) > 0 })
	renew := func(flags ...string) []byte {
		p := b.start(b.operator, append([]string{"token", "renew", "hooks", "--output=json"}, flags...)...)
		p.WantExit(0)
		var renewed struct{ Token string }
		must(t, json.Unmarshal([]byte(p.Output()), &renewed))
		return []byte(renewed.Token)
	}

	renew() // and the operator forgets to pass it on
	b.start(b.hooks, "balance", "ann").WantExit(0)
	b.start(b.operator, "status").WantExit(0, "an old secret of the token hooks expires in")
	b.start(b.operator, "cluster", "doctor").WantExit(1, "token-ending")
	b.wantMetrics(`ballast_token_left_seconds{token="hooks"}`)

	must(t, os.WriteFile(file+".new", renew("--overlap=20s"), 0o600))
	must(t, os.Rename(file+".new", file))
	old, err := client.New(b.cluster.Endpoints(), client.WithToken(b.authority, b.token))
	must(t, err)
	t.Cleanup(func() { must(t, old.Close()) })
	for _, err := range old.Watch(b.ctx()) { // until the old secret ends
		if err != nil && !strings.Contains(err.Error(), "expired") {
			t.Fatal(err)
		}
	}
	b.credit("ann")
	b.until("the second webhook arrives", func() bool { return len(receiver.all()) > 1 })
	if strings.Contains(sink.Output(), "token") {
		t.Errorf("the sink has noticed:\n%s", sink.Output())
	}
}
