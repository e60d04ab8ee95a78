package webhooks

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/s3test"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/fixture"
	"github.com/ballastdb/ballast/views/survey"
	"github.com/ballastdb/ballast/workers"
)

// host has the files of one ballast workers run.
type host struct {
	*bank
	dir string
	// env is the environment of the process.
	env []string
}

func (b *bank) newHost() *host {
	_, err := b.client.CreateLedger(b.ctx(), "usd", "USD", 2)
	must(b.t, err)
	b.open("usd", "ann")
	files, err := b.cluster.Issue(tlsauth.Worker, "node-1")
	must(b.t, err)
	h := &host{bank: b, dir: b.t.TempDir(), env: append(fixture.CertificateEnv(files), "PATH="+testbuild.Programs(b.t, "ballastd"))}
	h.write("secrets/webhook", secret)
	h.write("secrets/topup", secret)
	must(b.t, os.Mkdir(h.path("archive"), 0o700))
	return h
}

func (h *host) path(name string) string { return filepath.Join(h.dir, name) }

func (h *host) write(name, text string) {
	must(h.t, os.MkdirAll(filepath.Dir(h.path(name)), 0o700))
	must(h.t, os.WriteFile(h.path(name), []byte(text), 0o700))
}

func (h *host) boot() *process {
	return h.start(h.env, "workers", "run", h.path("workers.toml"), "--state", h.path("state"))
}

// order runs ballast workers stop or start, without credentials.
func (h *host) order(verb, section string) *process {
	return h.start([]string{"BALLAST_ENDPOINTS=127.0.0.1:1"}, "workers", verb, section, "--state", h.path("state"))
}

// awaitStates waits until ballast status would show exactly these kinds and states.
func (b *bank) awaitStates(want string) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), "the workers are "+want, func(ctx context.Context) error {
		list, err := b.client.Operator().Workers(ctx)
		var got []string
		for _, w := range survey.Workers(list) {
			got = append(got, w.Kind+":"+w.State)
		}
		if err == nil && strings.Join(got, " ") != want {
			err = fmt.Errorf("found %v", list)
		}
		return err
	}))
}

// serveTLS serves with an authority that only the file ca.pem makes a worker trust.
func (h *host) serveTLS(handle http.HandlerFunc) string {
	server := httptest.NewTLSServer(handle)
	h.t.Cleanup(server.Close)
	h.write("private/ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	return server.URL
}

func (h *host) runLow(account string) {
	h.open("usd", account)
	policy := client.TopUpPolicy{Threshold: 1000, Amount: 5000, BackOff: time.Hour, KeyLifetime: 23 * time.Hour, Payment: "card-7"}
	_, err := h.client.SetTopUpPolicy(h.ctx(), account, policy)
	must(h.t, err)
}

func TestOneProcessRunsAllWorkers(t *testing.T) {
	h := openBank(t, 1).newHost()
	database := pgtest.Start(t)
	connect := database.Database(t, "books")
	pgtest.Do(t, connect, "CREATE ROLE sink LOGIN PASSWORD 'it''s hush'", "GRANT CREATE ON DATABASE books TO sink",
		"COPY (VALUES ('local all sink scram-sha-256'), ('local all postgres trust')) TO '"+database.Host()+"/data/pg_hba.conf'",
		"SELECT pg_reload_conf()")
	var events, charges, signatures atomic.Int32
	url := h.serveTLS(func(w http.ResponseWriter, r *http.Request) {
		var got call
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil || r.URL.Path != "/pay/charge" {
			signatures.Store(int32(len(strings.Fields(r.Header.Get("webhook-signature")))))
			events.Add(1)
			return
		}
		charges.Add(1)
		fmt.Fprintf(w, `{"id": %q, "status": "succeeded", "reference": "pi_1"}`, got.Data["id"])
	})
	h.write("workers.toml", fmt.Sprintf(`
		archive.target = "archive"
		trial-restore.flags = "--every 2s"
		webhook = {target = "%[1]s", flags = "--kind credit --lease 1h", files = ["private/ca.pem"], env.SSL_CERT_FILE = "ca.pem"}
		topup = {target = "%[1]s/pay", env.SSL_CERT_DIR = "private"}
		postgres = {target = "host=%[2]s dbname=books", env = {PGUSER = "sink", PGPASSWORD = "it's hush"}}
		kafka = {target = "127.0.0.1:1", flags = "--topik books"}`, url, database.Host()))
	workers := h.boot()
	const allRun = "archiver:active kafka:failed postgres:active topup:active trial-restore:active webhook:active"
	h.awaitStates(allRun)
	sequence := h.credit("ann")
	pgtest.Await(t, connect, fmt.Sprintf("(SELECT sequence = %d FROM ballast.position)", sequence))
	h.until("the webhook arrives", func() bool { return events.Load() == 1 })
	h.until("a trial succeeds", func() bool {
		list := h.start(nil, "archive", "list", h.path("archive"))
		<-list.Exited()
		return strings.Contains(list.Output(), "verified at")
	})
	h.start(h.operator, "cluster", "doctor").WantExit(1, "kafka", "--topik")
	h.write("secrets/webhook", secret+"\n"+newerSecret)
	h.until("the new secret signs too", func() bool {
		before := events.Load()
		h.credit("ann")
		h.until("the webhook arrives", func() bool { return events.Load() > before })
		return signatures.Load() == 2
	})

	h.order("stop", "topups").WantExit(2, "unknown section")
	h.order("stop", "topup").WantExit(0, "stopped")
	h.runLow("bob")
	if workers.Stop(patience) {
		t.Fatal("SIGTERM has not ended the process")
	}
	workers.WantExit(0, "[webhook] ", "[archive] ", "[kafka] ")
	for line := range strings.Lines(workers.Output()) {
		if !strings.HasPrefix(line, "[") || strings.Contains(line, "hush") {
			t.Errorf("this line names no section, or has a secret: %s", line)
		}
	}

	before := events.Load()
	h.credit("ann")
	h.boot()
	h.until("the lease was released", func() bool { return events.Load() > before })
	h.awaitStates(strings.Replace(allRun, "topup:active", "topup:stopped", 1))
	h.start(h.reader, "status").WantExit(0, "ballast workers start topup")
	if charges.Load() != 0 || events.Load() != before+1 {
		t.Fatalf("%d charges while top-ups were stopped, and %d events for one credit", charges.Load(), events.Load()-before)
	}
	h.order("start", "topup").WantExit(0, "started")
	h.until("the card is charged", func() bool { return charges.Load() == 1 })
	h.awaitStates(allRun)
}

func TestSettingsOfASectionReachNoOther(t *testing.T) {
	h := openBank(t, 1).newHost()
	var trusting, other atomic.Int32
	url := h.serveTLS(func(_ http.ResponseWriter, r *http.Request) {
		map[string]*atomic.Int32{"/trusting": &trusting, "/other": &other}[r.URL.Path].Add(1)
	})
	proxy := h.serve(func(http.ResponseWriter, *http.Request, []byte) {})
	old, err := h.cluster.Issue(tlsauth.Reader, "webhook")
	must(t, err)
	sink := func(name, url, more string) string {
		const section = "[%s]\ncommand = ['sink', 'webhook', '--name=%[1]s', '--kind=credit', '--allow-http', '--url=%s']\n%s\n"
		return fmt.Sprintf(section, name, url, more)
	}
	h.write("workers.toml", sink("other", url+"/other", "")+
		sink("proxied", "http://shop.invalid/events", "env_prefix = 'PROXIED_'")+
		sink("trusting", url+"/trusting",
			fmt.Sprintf("env = {SSL_CERT_FILE = 'private/ca.pem', BALLAST_CERT = %q, BALLAST_KEY = %q}", old.Certificate, old.Key)))
	h.env = append(h.env, "PROXIED_HTTP_PROXY="+proxy.url, "PROXIED_BALLAST_WEBHOOK_SECRET="+secret+"\n"+newerSecret, "PROXIED_TZ=UTC")
	workers := h.boot()
	h.awaitStates("webhook:active webhook:active webhook:active")
	h.credit("ann")
	h.until("the webhooks arrive", func() bool { return trusting.Load() > 0 && len(proxy.all()) > 0 })
	workers.AwaitOutput("unknown authority")
	workers.AwaitOutput("PROXIED_TZ")
	if signed := strings.Fields(proxy.all()[0].Headers["Webhook-Signature"]); other.Load() != 0 || len(signed) != 2 {
		t.Errorf("%d requests of a section that lacks the authority; signatures %q", other.Load(), signed)
	}
	list, err := h.client.Sinks(h.ctx(), "")
	must(t, err)
	var owners []string
	for _, s := range list.GetSinks() {
		owners = append(owners, s.GetOwner())
	}
	if want := []string{tlsauth.WorkersOwner, tlsauth.WorkersOwner, "webhook"}; !slices.Equal(owners, want) {
		t.Errorf("the owners are %q", owners)
	}
	h.order("stop", "webhook").WantExit(2, "other, proxied, trusting")
	h.order("stop", "other").WantExit(0)
}

func TestATrialRestoreHasOnlyItsOwnSecretsAndGivesWay(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has an OOM score")
	}
	bucket := s3test.Start(t)
	h := openBank(t, 1).newHost()
	// The script never waits for the trial, so /proc still has that process after its end.
	h.write("bin/ballastd", fmt.Sprintf("#!/bin/sh\n%s/ballastd \"$@\" &\necho $! >%s\nexport -p >%s\nexec /bin/sleep 600\n",
		testbuild.Programs(t, "ballastd"), h.path("pid"), h.path("env")))
	h.env = append(h.env, "PATH="+h.path("bin"), "PGPASSWORD=hush")
	text := "postgres = {target = 'host=/nowhere', env.PGSSLPASSWORD = 'hush'}\n[archive]\ntarget = 's3://" + s3test.Bucket + "/bank'\n"
	for _, variable := range bucket.Env {
		text += "env." + strings.Replace(variable, "=", " = '", 1) + "'\n"
	}
	h.write("workers.toml", text)
	h.boot().AwaitOutput("[trial-restore] sound:")
	read := func(path string) string {
		text, err := os.ReadFile(path)
		must(t, err)
		return strings.TrimSpace(string(text))
	}
	if env := read(h.path("env")); strings.Contains(env, "hush") || strings.Contains(env, "BALLAST_") || !strings.Contains(env, "AWS_SECRET") {
		t.Errorf("the trial has the environment\n%s", env)
	}
	trial := "/proc/" + read(h.path("pid"))
	score, nice := read(trial+"/oom_score_adj"), strings.Fields(read(trial + "/stat"))[18]
	if own := read("/proc/self/oom_score_adj"); score == own && own != "1000" || nice == "0" {
		t.Errorf("the trial has the OOM score %s, and the nice value %s", score, nice)
	}
}

// TestFailingSectionsDoNotDelayTheArchive logs how long a credit takes to become restorable.
func TestFailingSectionsDoNotDelayTheArchive(t *testing.T) {
	h := openBank(t, 1).newHost()
	database := pgtest.Start(t)
	var hangs atomic.Bool
	var hanging atomic.Int32
	receiver := h.serve(func(_ http.ResponseWriter, r *http.Request, _ []byte) {
		if hangs.Load() {
			hanging.Add(1)
			<-r.Context().Done()
		}
	})
	h.write("workers.toml", fmt.Sprintf(`
		archive = {target = "archive", flags = "--interval 100ms"}
		trial-restore.elsewhere = true
		webhook = {target = %q, flags = "--kind all --request-timeout 1h"}
		postgres.target = %q`, receiver.url, database.Database(t, "books")))
	h.boot()
	h.awaitStates("archiver:active postgres:active webhook:active")
	measure := func(when string) {
		var lags []time.Duration
		for range 10 {
			sequence, began := h.credit("ann"), time.Now()
			h.until("the archive has the credit", func() bool { return h.archived() >= sequence })
			lags = append(lags, time.Since(began).Round(time.Millisecond))
		}
		slices.Sort(lags)
		t.Logf("%s: the archive's lag has the median %v, and the maximum %v", when, lags[len(lags)/2], lags[len(lags)-1])
	}
	measure("all is well")

	hangs.Store(true)
	database.Crash(t)
	backlog := make([]*ballastv1.Operation, 1000)
	for range 2 * workers.MaxPending / len(backlog) { // so that the sinks stop reading the feed
		for i := range backlog {
			backlog[i] = client.NewCredit("ann", 1)
		}
		_, err := h.client.Submit(h.ctx(), backlog...)
		must(t, err)
	}
	h.until("the webhook hangs", func() bool { return hanging.Load() > 0 })
	measure("the webhook hangs and PostgreSQL is down")
}

// archived returns the newest entry that can be restored.
func (h *host) archived() (sequence uint64) {
	folder, err := store.Open(h.path("archive"), nil)
	must(h.t, err)
	histories, err := archive.Histories(h.t.Context(), folder)
	must(h.t, err)
	for _, history := range histories {
		catalog, err := (&archive.Archive{Store: folder, History: history}).Catalog(h.t.Context())
		must(h.t, err)
		windows, err := catalog.Windows(h.t.Context())
		must(h.t, err)
		for _, w := range windows {
			sequence = w.To.Sequence
		}
	}
	return sequence
}

func TestDevRunsTheWorkersOfTheManual(t *testing.T) {
	programs := testbuild.Programs(t, "ballast", "ballastd")
	page, err := os.ReadFile("../../docs/operating/workers.md")
	must(t, err)
	_, file, _ := strings.Cut(string(page), "## On a laptop")
	_, file, _ = strings.Cut(file, "```toml\n")
	file, _, _ = strings.Cut(file, "```")
	for _, tls := range []string{"--tls=false", "--tls"} {
		t.Run(tls, func(t *testing.T) {
			t.Parallel()
			h := &host{bank: &bank{t: t}, dir: t.TempDir()}
			service := h.serve(func(http.ResponseWriter, *http.Request, []byte) {})
			h.write("workers.toml", strings.ReplaceAll(file, "http://localhost:8080", service.url))
			ballast := func(env []string, args ...string) *process {
				return fixture.Start(t, childproc.Spec{Path: filepath.Join(programs, "ballast"), Dir: h.dir, Args: args, Env: env})
			}
			ballast(nil, "dev", "--workers", "workers.toml", "--top-ups", "--port=0").WantExit(2, "not both")
			dev := ballast([]string{"BALLAST_TOKEN=of-another-cluster"}, "dev", "--workers", "workers.toml", "--port=0", "--nodes=1", tls)
			dev.AwaitOutput("sending events")
			var operator []string
			for line := range strings.Lines(dev.Output()) {
				if variable, is := strings.CutPrefix(strings.TrimSpace(line), "export "); is && !strings.HasPrefix(variable, "BALLAST_TOKEN") {
					operator = append(operator, variable)
				}
			}
			for _, command := range []string{
				"ledger create usd --asset USD --scale 2", "account create ann --ledger usd", "account low ann 1",
				"topup policy ann --below 1 --charge 5 --payment card-7",
			} {
				ballast(operator, append(strings.Fields(command), "--timeout=1m")...).WantExit(0)
			}
			for _, event := range []string{"low_balance", "top_up.charge"} {
				h.until(event+" arrives", func() bool {
					return slices.ContainsFunc(service.all(), func(r request) bool { return strings.Contains(r.Body, event) })
				})
			}
			h.until("the archive has the account", func() bool { return h.archived() > 1 })
			ballast(nil, "workers", "stop", "topup", "--state", ".ballast-dev/workers").WantExit(0, "stopped")
			dev.Stop(patience)
			dev.WantExit(0, "webhook: stopped", "stopping all members")
		})
	}
}
