package webhooks

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
)

// call is what the tests read of a worker's request.
type call struct {
	Type     string         `json:"type"`
	Deadline time.Time      `json:"deadline"`
	Repeated bool           `json:"repeated"`
	Data     map[string]any `json:"data"`
}

// cards is a payment processor that ignores idempotency keys, so every charge too many shows. The
// account's name says what goes wrong with its first charge.
type cards struct {
	t *testing.T
	// stuck gets the accounts whose request waits until the worker is gone.
	stuck chan string

	mu      sync.Mutex
	tried   map[string]bool
	charges map[string]int
	// outcomes has the status of each charge, by the top-up's id.
	outcomes map[string]string
}

func (c *cards) handle(w http.ResponseWriter, r *http.Request, body []byte) {
	var got call
	if err := json.Unmarshal(body, &got); err != nil || "/pay/"+strings.TrimPrefix(got.Type, "top_up.") != r.URL.Path {
		c.t.Errorf("%s: %s: %v", r.URL.Path, body, err)
		return
	}
	id, account := fmt.Sprint(got.Data["id"]), fmt.Sprint(got.Data["account"])
	want := fmt.Sprintf("map[account:%s amount:50.00 amount_units:5000 currency:USD id:%s ledger:cards payment:card-7 scale:2]", account, id)
	if fmt.Sprint(got.Data) != want || got.Deadline.IsZero() {
		c.t.Errorf("the request is %s", body)
	}
	status, fault := c.process(&got, id, account)
	switch {
	case strings.HasPrefix(fault, "killed"):
		c.stuck <- account
		<-r.Context().Done()
	case strings.HasPrefix(fault, "hangs"):
		<-r.Context().Done()
	case strings.HasPrefix(fault, "fails"):
		w.WriteHeader(http.StatusInternalServerError)
	case fault == "crashes":
		panic(http.ErrAbortHandler)
	case fault == "says-402":
		w.WriteHeader(http.StatusPaymentRequired)
		fmt.Fprintf(w, `{"id": %q, "status": "declined"}`, id)
	case fault == "says-ok":
		fmt.Fprint(w, "OK")
	case fault == "stored-error":
		fmt.Fprintf(w, `{"id": %q, "status": "stored_error"}`, id)
	case status == "":
		fmt.Fprintf(w, `{"id": %q, "status": "not_found"}`, id)
	default:
		fmt.Fprintf(w, `{"id": %q, "status": %q, "reference": "pi_%s"}`, id, status, account)
	}
}

func (c *cards) process(got *call, id, account string) (status, fault string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if got.Type == "top_up.lookup" {
		return c.outcomes[id], ""
	}
	if !c.tried[account] {
		fault = account
	} else if !got.Repeated {
		c.t.Errorf("the second charge for %s is not marked as repeated", account)
	}
	c.tried[account] = true
	switch {
	case account == "declined":
		c.outcomes[id] = "declined"
	case !strings.HasSuffix(fault, "before-charging"):
		c.outcomes[id] = "succeeded"
		c.charges[account]++
	}
	return c.outcomes[id], fault
}

func TestNoCardIsChargedTwice(t *testing.T) {
	openBank(t, 1).run("cards", func(b *bank, ledger string) {
		c := &cards{t: b.t, stuck: make(chan string, 2), tried: map[string]bool{}, charges: map[string]int{}, outcomes: map[string]string{}}
		s := b.serve(c.handle)
		startWorker := func(caller []string) *process {
			return b.start(caller, "topup", "worker", "--processor", s.url+"/pay", "--lease=2s")
		}
		runLow := func(accounts ...string) {
			b.open(ledger, accounts...)
			for _, account := range accounts {
				_, err := b.client.SetTopUpPolicy(b.ctx(), account, client.TopUpPolicy{
					Threshold: 1000, Amount: 5000, BackOff: time.Hour, KeyLifetime: 23 * time.Hour, Payment: "card-7",
				})
				must(b.t, err)
			}
		}
		startWorker(b.reader).WantExit(1, "needs the role writer")

		killed := []string{"killed-after-charging", "killed-before-charging"}
		runLow(killed...)
		first := startWorker(b.writer)
		b.until("both requests have arrived", func() bool { return len(c.stuck) == 2 })
		first.Kill()

		others := []string{
			"pays", "declined", "hangs-after-charging", "hangs-before-charging", "fails-after-charging", "fails-before-charging",
			"crashes", "says-402", "says-ok", "stored-error",
		}
		runLow(others...)
		second := startWorker(b.writer)
		startWorker(b.writer)
		b.until("all top-ups are settled", func() bool {
			for _, err := range b.client.ListTopUps(b.ctx(), false) {
				must(b.t, err)
				return false
			}
			return true
		})
		second.Stop(patience)
		second.WantExit(0)

		c.mu.Lock()
		defer c.mu.Unlock()
		for _, account := range slices.Concat(killed, others) {
			got, err := b.client.Account(b.ctx(), account)
			must(b.t, err)
			want := map[bool]int{true: 0, false: 1}[account == "declined"]
			b.t.Logf("%-22s charges: %d, credited: %d", account, c.charges[account], got.GetPosted())
			if c.charges[account] != want || got.GetPosted() != int64(want)*5000 {
				b.t.Errorf("%s: want %d charges, each credited", account, want)
			}
		}
		wantSignatures(b.t, signedWith(secret, s.all()...), signedWith(newerSecret, s.all()[0]))
	})
}

func TestWorkerHasMetrics(t *testing.T) {
	openBank(t, 1).run("metrics", func(b *bank, ledger string) {
		s := b.serve(func(w http.ResponseWriter, r *http.Request, body []byte) {
			var asked struct{ Data struct{ ID, Account string } }
			if json.Unmarshal(body, &asked) != nil || asked.Data.Account == "fails" {
				w.WriteHeader(http.StatusInternalServerError)
				return
			}
			fmt.Fprintf(w, `{"id": %q, "status": %q, "reference": "pi_1"}`, asked.Data.ID, asked.Data.Account)
		})
		runLow := func(account string) {
			b.open(ledger, account)
			_, err := b.client.SetTopUpPolicy(b.ctx(), account, client.TopUpPolicy{
				Threshold: 1000, Amount: 5000, BackOff: time.Hour, KeyLifetime: 23 * time.Hour,
			})
			must(b.t, err)
		}
		port, err := childproc.FreePorts(1)
		must(b.t, err)
		address := fmt.Sprintf("127.0.0.1:%d", port)
		b.start(b.writer, "topup", "worker", "--processor", s.url, "--lease=4s", "--status-address", address)
		for _, account := range []string{"succeeded", "declined", "unknown"} {
			runLow(account)
		}
		b.until("the worker has begun", func() bool { return len(s.all()) > 0 })
		var metrics string
		has := func(line string) bool { return strings.Contains(metrics, "\nballast_worker_"+line+"\n") }
		b.until("each outcome is counted", func() bool {
			metrics = string(get(b.t, "http://"+address+"/metrics"))
			return has("succeeded_total 1") && has("declined_total 1") && !has("unknown_total 0") && !has("heard_timestamp_seconds 0")
		})
		runLow("fails")
		b.until("the failure is reported", func() bool { return strings.Contains(string(get(b.t, "http://"+address+"/status")), "answered 500") })
	})
}
