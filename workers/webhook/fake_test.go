package webhook

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testSecret is the secret in the tests of the specification's own libraries.
const testSecret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

// world is a cluster and a receiver in memory, for tests whose time is simulated. tests/webhooks
// has the real ones.
type world struct {
	t                  *testing.T
	lease, giveUpAfter time.Duration

	mu      sync.Mutex
	entries []*ballastv1.Entry
	record  *ballastv1.Sink
	index   uint64
	// expired is the newest entry that has expired.
	expired uint64
	// staleWatches is how many of the next watches get a member that is cut off from the leader.
	staleWatches int
	// onFollow is called at the start of each watch.
	onFollow func()
	// status answers a request. 0: the connection fails.
	status     func(sequence uint64) int
	retryAfter string
	// requests has the time of each request. accepted has the entries that got a 2xx, with repeats.
	requests []time.Time
	accepted []uint64
	ids      map[uint64]string
}

func newWorld(t *testing.T) *world {
	return &world{
		t: t, lease: time.Minute, giveUpAfter: time.Hour, ids: map[uint64]string{}, onFollow: func() {}, status: func(uint64) int { return 200 },
	}
}

func (w *world) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

func (w *world) answer(status func(sequence uint64) int) { w.locked(func() { w.status = status }) }

func rejecting(sequences ...uint64) func(uint64) int {
	return func(sequence uint64) int {
		if slices.Contains(sequences, sequence) {
			return 422
		}
		return 200
	}
}

// add appends an entry for each word: "a" credits the account a, and "a>b" is a transfer.
func (w *world) add(words string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for word := range strings.FieldsSeq(words) {
		from, to, isTransfer := strings.Cut(word, ">")
		if !isTransfer {
			from, to = "@usd/credits", word
		}
		w.entries = append(w.entries, &ballastv1.Entry{Sequence: uint64(len(w.entries) + 1), DebitAccount: from, CreditAccount: to})
	}
}

func (w *world) stored() (record *ballastv1.Sink) {
	w.locked(func() { record = proto.CloneOf(w.record) })
	return record
}

func (w *world) failed() (sequences []uint64) {
	for _, f := range w.stored().GetFailed() {
		sequences = append(sequences, f.GetSequence())
	}
	return sequences
}

// edit changes the record as the command line does.
func (w *world) edit(change func(*ballastv1.Sink)) {
	w.locked(func() {
		change(w.record)
		w.index++
		w.record.Revision = w.index
	})
}

func (w *world) wantAccepted(want ...uint64) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Equal(w.accepted, want) {
		w.t.Fatalf("accepted %v, want %v", w.accepted, want)
	}
}

// wantDone checks that exactly these events are given up, and that all others have arrived, each
// first after the earlier ones of its accounts.
func (w *world) wantDone(failed ...uint64) {
	w.t.Helper()
	if got := w.failed(); !slices.Equal(got, failed) {
		w.t.Fatalf("given up %v, want %v", got, failed)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if got := w.record.GetPosition(); got != uint64(len(w.entries)) {
		w.t.Fatalf("the position is %d of %d", got, len(w.entries))
	}
	newest := map[string]int{}
	for _, e := range w.entries {
		if slices.Contains(failed, e.GetSequence()) {
			continue
		}
		arrived := slices.Index(w.accepted, e.GetSequence())
		for _, account := range Accounts(e) {
			if arrived < newest[account] {
				w.t.Fatalf("entry %d of %s is missing or out of order: %v", e.GetSequence(), account, w.accepted)
			}
			newest[account] = arrived
		}
	}
}

// process is one run of a sink. It is its Cluster, and the transport to its receiver.
type process struct {
	w    *world
	stop context.CancelFunc
	done chan error

	// These are guarded by the world's mutex. The process is killed at step killAt.
	steps, killAt int
	cutOff        bool
	sent          int
	status        workers.SinkStatus
}

func (w *world) start(killAt int) *process { return w.startWith(killAt, workers.Route{}) }

func (w *world) startWith(killAt int, route workers.Route) *process {
	secrets, _ := ParseSecrets(testSecret)
	endpoint, _ := NewEndpoint("http://127.0.0.1/events", secrets, false)
	ctx, stop := context.WithCancel(w.t.Context())
	p := &process{w: w, stop: stop, done: make(chan error, 1), killAt: killAt}
	endpoint.http.Transport = p
	report := func(s workers.SinkStatus) { w.locked(func() { p.status = s }) }
	sink := workers.SinkConfig{Name: "mail", Route: route, After: new(uint64), Lease: w.lease, Logger: hclog.NewNullLogger(), Report: report}
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait) // a stop takes simulated time
	running.Go(func() {
		p.done <- Run(ctx, p, Config{
			SinkConfig: sink, Endpoint: endpoint, Concurrency: 4, Timeout: 15 * time.Second, GiveUpAfter: w.giveUpAfter,
		})
	})
	return p
}

var errGone = errors.New("no connection")

func (p *process) killed() bool { return p.killAt > 0 && p.steps >= p.killAt }

// step does something that others can see. The process can be killed right before and right after
// it, and has no effect from then on.
func (p *process) step(do func()) error {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if p.steps++; !p.killed() {
		do()
	}
	if p.steps++; p.killed() {
		p.stop()
		return errGone
	}
	return nil
}

func (p *process) call(ctx context.Context, do func()) error {
	var cutOff bool
	if p.w.locked(func() { cutOff = p.cutOff }); cutOff {
		_ = wait.For(ctx, time.Hour)
		return errGone
	}
	return p.step(do)
}

func (p *process) Sinks(ctx context.Context, _ string) (*ballastv1.ListSinksResponse, error) {
	answer := &ballastv1.ListSinksResponse{}
	return answer, p.call(ctx, func() {
		if answer.NewestSequence = uint64(len(p.w.entries)); p.w.record != nil {
			answer.Sinks = append(answer.Sinks, proto.CloneOf(p.w.record))
		}
	})
}

func (p *process) SaveSink(ctx context.Context, r *ballastv1.SaveSinkRequest) (*ballastv1.SaveSinkResponse, error) {
	w, answer := p.w, &ballastv1.SaveSinkResponse{}
	return answer, p.call(ctx, func() {
		if len(r.GetSink().GetFailed()) > limits.FailedEvents {
			w.t.Error("too many failed events")
		}
		answer.Saved = r.GetSink().GetRevision() == w.record.GetRevision() && r.GetSink().GetRenewal() == w.record.GetRenewal()
		if proto.Equal(r.GetSink(), w.record) {
			w.record.Renewal++
		} else if answer.GetSaved() {
			w.index++
			w.record = proto.CloneOf(r.GetSink())
			w.record.Revision = w.index
		}
		answer.Sink, answer.NewestSequence = proto.CloneOf(w.record), uint64(len(w.entries))
	})
}

func (p *process) Entry(ctx context.Context, sequence uint64, _ ...client.ReadOption) (entry *ballastv1.Entry, err error) {
	err = p.call(ctx, func() { entry = p.w.entries[sequence-1] })
	if err == nil && sequence <= p.w.expired {
		return nil, p.w.errExpired()
	}
	return entry, err
}

func (w *world) errExpired() error {
	return &client.StatusError{Code: codes.OutOfRange, Reason: ballastv1.Reason_REASON_HISTORY_EXPIRED, OldestSequence: w.expired + 1}
}

// Follow keeps working for a process that is cut off, as a follower without a leader does.
func (p *process) Follow(ctx context.Context, from client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	return func(yield func(*ballastv1.WatchResponse, error) bool) {
		after, stale := from.Sequence, false
		p.w.onFollow()
		p.w.locked(func() { stale, p.w.staleWatches = p.w.staleWatches > 0, p.w.staleWatches-1 })
		for stale && wait.For(ctx, time.Second) == nil {
			if !yield(&ballastv1.WatchResponse{Sequence: after, NewestSequence: after}, nil) {
				return
			}
		}
		if after < p.w.expired {
			yield(nil, p.w.errExpired())
			return
		}
		for ctx.Err() == nil {
			var entries []*ballastv1.Entry
			p.w.locked(func() { entries = p.w.entries[min(int(after), len(p.w.entries)):] })
			if len(entries) == 0 {
				_ = wait.For(ctx, 10*time.Second)
				continue
			}
			entries = entries[:min(len(entries), 3)]
			after += uint64(len(entries))
			if !yield(&ballastv1.WatchResponse{Entries: entries, Sequence: after}, nil) {
				return
			}
		}
	}
}

func (p *process) RoundTrip(r *http.Request) (*http.Response, error) {
	var event struct {
		Data struct {
			Sequence uint64 `json:"sequence"`
		} `json:"data"`
	}
	if err := json.NewDecoder(r.Body).Decode(&event); err != nil {
		return nil, err
	}
	w, sequence := p.w, event.Data.Sequence
	if err := wait.For(r.Context(), time.Duration(1+sequence*7%5)*60*time.Millisecond); err != nil { // so requests pass each other
		return nil, err
	}
	response := &http.Response{Header: http.Header{}, Body: io.NopCloser(strings.NewReader(""))}
	err := p.step(func() {
		if id, seen := w.ids[sequence]; seen && id != r.Header.Get("webhook-id") {
			w.t.Errorf("entry %d has had two ids", sequence)
		}
		w.ids[sequence], w.requests = r.Header.Get("webhook-id"), append(w.requests, time.Now())
		p.sent++
		response.Header.Set("Retry-After", w.retryAfter)
		if response.StatusCode = w.status(sequence); response.StatusCode == 200 {
			w.accepted = append(w.accepted, sequence)
		}
	})
	if err != nil || response.StatusCode == 0 {
		return nil, errGone
	}
	return response, nil
}
