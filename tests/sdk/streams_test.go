package sdk

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptrace"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var streams = flag.Int64("streams", 100, "how many streams each app of TestStreams serves, at least")

const (
	readers       = 16
	wordsOfAnswer = 25 // each costs a cent
	poor          = 2  // so many customers cannot pay one answer
)

// TestStreams runs the examples that meter a stream in their real servers, behind nginx. Readers
// hang up, a worker gets SIGTERM, the leader is killed, and some customers run out of money. The
// books must equal what the app delivered, and the app must have ended every hold itself.
func TestStreams(t *testing.T) {
	t.Parallel()
	b := openBank(t)
	for _, f := range frameworks {
		t.Run(f.name, func(t *testing.T) {
			leader, urls := b.leader(t)
			ca := b.cluster.Member(1).TLS.CA
			a := f.start(t, "BALLAST_URL="+urls, "BALLAST_TOKEN="+b.token, "BALLAST_CA="+ca, "NODE_EXTRA_CA_CERTS="+ca)
			crowd := newCrowd(t, b, a.url, f.paths)
			stop := crowd.read()
			crowd.await(*streams / 3)
			must(t, leader.Kill())
			crowd.await(crowd.served.Load() + *streams/3)
			must(t, leader.Start())
			a.stopWorker()
			crowd.await(max(*streams, crowd.served.Load()+readers))
			stop()
			crowd.awaitCharges()
			a.stop()
			delivered, _ := a.delivered()
			crowd.audit(delivered)
		})
	}
}

// reader is a customer of an app, who uses one of its paths.
type reader struct {
	account, path string
	paidIn        int64
	received      atomic.Int64
}

// crowd is the readers of one app.
type crowd struct {
	t       *testing.T
	bank    *bank
	url     string
	readers []*reader
	http    *http.Client
	// served counts the streams that began. Of these, some were whole, and the app cut some short.
	served, whole, cut atomic.Int64
	// left counts readers that left before the answer began. The others got another status than
	// 200.
	left, unpaid, failed atomic.Int64
}

func newCrowd(t *testing.T, b *bank, url string, paths []string) *crowd {
	c := &crowd{t: t, bank: b, url: url, http: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	for i := range 12 {
		r := &reader{account: fmt.Sprint(t.Name(), "/", i), path: paths[i%len(paths)], paidIn: 1_000_000_00}
		if i < poor {
			r.paidIn = 17
		}
		_, err := b.operator.CreateAccount(t.Context(), r.account, "usd", client.Limits{})
		must(t, err)
		_, err = b.operator.Credit(t.Context(), r.account, r.paidIn)
		must(t, err)
		c.readers = append(c.readers, r)
	}
	return c
}

// read keeps streams running until stop is called.
func (c *crowd) read() (stop func()) {
	var stopped atomic.Bool
	var running sync.WaitGroup
	for _, r := range c.readers[:poor] { // by themselves, so that the money surely runs out within a stream
		c.stream(r, wordsOfAnswer)
	}
	for seed := range uint64(readers) {
		running.Go(func() {
			random := rand.New(rand.NewPCG(seed, 0))
			for !stopped.Load() && c.t.Context().Err() == nil {
				c.stream(c.readers[random.IntN(len(c.readers))], random.IntN(wordsOfAnswer+12)-3)
			}
		})
	}
	stop = func() { stopped.Store(true); running.Wait() }
	c.t.Cleanup(stop)
	return stop
}

// stream hangs up after so many words. If that is negative, it does not wait for the answer.
func (c *crowd) stream(r *reader, words int) {
	ctx, hangUp := context.WithTimeout(c.t.Context(), patience)
	defer hangUp()
	if words < 0 {
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { hangUp() }})
	}
	defer func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			c.t.Errorf("a stream of %s hangs", r.account)
		}
	}()
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, c.url+r.path+"?prompt=hello", nil) // it is valid
	request.Header.Set("Customer", r.account)
	response, err := c.http.Do(request)
	if err != nil {
		c.left.Add(1)
		return
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
	case http.StatusPaymentRequired:
		c.unpaid.Add(1)
		return
	case http.StatusBadGateway: // a worker that stops may drop a connection that it has not served yet
		c.failed.Add(1)
		return
	default:
		c.t.Errorf("%s got %s", r.account, response.Status)
		return
	}
	got := 0
	for lines := bufio.NewScanner(response.Body); got < words && lines.Scan() && lines.Text() == "word"; {
		got++
	}
	r.received.Add(int64(got))
	c.served.Add(1)
	switch {
	case got == wordsOfAnswer:
		c.whole.Add(1)
	case got < words && r.paidIn < wordsOfAnswer:
		c.cut.Add(1)
	case got < words:
		c.t.Errorf("%s has money, but its stream ended after %d words", r.account, got)
	}
}

// await waits until so many streams were served. It fails if none is served for a long time.
func (c *crowd) await(served int64) {
	for before := c.served.Load(); before < served; before = c.served.Load() {
		must(c.t, until(c.t, "another stream is served", func(context.Context) error {
			if c.served.Load() == before {
				return fmt.Errorf("%d of %d", before, served)
			}
			return nil
		}))
	}
}

// awaitCharges waits until the examples' own routes hold nothing, while the app still runs.
func (c *crowd) awaitCharges() {
	must(c.t, until(c.t, "nothing is held", func(ctx context.Context) error {
		for _, r := range c.readers {
			if account, err := c.bank.operator.Account(ctx, r.account); err != nil || r.path == "/answer" && account.GetHeld() != 0 {
				return fmt.Errorf("%s holds %d: %w", r.account, account.GetHeld(), err)
			}
		}
		return nil
	}))
}

func (c *crowd) audit(delivered map[string]int64) {
	var charged, received, holds int64
	for _, r := range c.readers {
		account, err := c.bank.operator.Account(c.t.Context(), r.account)
		must(c.t, err)
		paid := r.paidIn - account.GetPosted()
		if paid != delivered[r.account] || paid < r.received.Load() || account.GetHeld() != 0 {
			c.t.Errorf("%s was sent %d words and read %d, but has paid %d cents, and %d are held",
				r.account, delivered[r.account], r.received.Load(), paid, account.GetHeld())
		}
		charged += paid
		received += r.received.Load()
		for entry, err := range c.bank.operator.History(c.t.Context(), r.account, client.Stretch{Forward: true}) {
			must(c.t, err)
			if entry.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED {
				holds++
			} else if entry.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_EXPIRED {
				c.t.Errorf("%s: the hold %s was left to expire", r.account, entry.GetHold().GetId())
			}
		}
	}
	c.t.Logf("%d streams: %d whole, %d out of money. %d more left at once, %d got 402, %d got 502. %d holds, %d words read, %d charged",
		c.served.Load(), c.whole.Load(), c.cut.Load(), c.left.Load(), c.unpaid.Load(), c.failed.Load(), holds, received, charged)
	if c.whole.Load() == 0 || c.cut.Load() == 0 || charged == received {
		c.t.Error("the test needs a whole stream, one that runs out of money, and a reader that leaves")
	}
}

func TestTheManualShowsTheAppsThatAreTested(t *testing.T) {
	page, err := os.ReadFile(inRepository(t, "docs/recipes/llm-metering.md"))
	must(t, err)
	for _, file := range []string{
		"examples/streams-python/fastapi_app.py", "sdk/typescript/examples/express.mjs",
		"examples/streams-python/openai_stream.py",
	} {
		code, err := os.ReadFile(inRepository(t, file))
		if must(t, err); !strings.Contains(string(page), string(code)) {
			t.Errorf("docs/recipes/llm-metering.md does not show %s as it is", file)
		}
	}
}
