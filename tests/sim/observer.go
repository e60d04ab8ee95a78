package sim

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"
	"uuid"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/moneywire"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/history"
)

// observeEvery is how often the observer looks, and how long it waits for an answer.
const observeEvery = time.Second

// observer watches the cluster through all chapters. It compares digests, and pays into one account
// at every member that claims to lead. Unlike a load's history, its payments can be checked across
// a loss that an operator has accepted.
type observer struct {
	w         *world
	conns     map[*host]*grpc.ClientConn
	suffering suffering

	mu       sync.Mutex
	digests  map[uint64]*history.Digests // by recovery epoch
	payments []payment
}

// payment is a credit that was acknowledged.
type payment struct {
	id              string
	by              string
	epoch, sequence uint64
	asked           time.Time
}

// view has the status of each member that answered.
type view map[*host]*ballastv1.StatusResponse

func newObserver(w *world) *observer {
	o := &observer{w: w, conns: map[*host]*grpc.ClientConn{}, digests: map[uint64]*history.Digests{}}
	o.suffering.timeline = w.timeline
	steady := backoff.Config{BaseDelay: retransmit, Multiplier: 1, MaxDelay: retransmit}
	soon := grpc.ConnectParams{Backoff: steady, MinConnectTimeout: time.Minute}
	for _, h := range w.hosts {
		o.conns[h] = must(grpc.NewClient("passthrough:///"+h.address(clientPort), grpc.WithConnectParams(soon),
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(w.network.socketsAt(operatorIP).dial)))
	}
	return o
}

// look asks all running members for their status.
func (o *observer) look() view {
	ctx, cancel := context.WithTimeout(context.Background(), observeEvery)
	defer cancel()
	v := view{}
	var all sync.WaitGroup
	for h, conn := range o.conns {
		if p, _ := h.state(); p == nil {
			continue
		}
		all.Go(func() {
			s, err := ballastv1.NewOperatorServiceClient(conn).Status(ctx, &ballastv1.StatusRequest{WhileStarting: true})
			if err != nil {
				return
			}
			o.mu.Lock()
			defer o.mu.Unlock()
			v[h] = s
			if o.digests[s.GetRecoveryEpoch()] == nil {
				o.digests[s.GetRecoveryEpoch()] = &history.Digests{}
			}
			if s.GetRecoveryEpoch() == o.w.epoch.Load() && !o.w.forked.Load() {
				o.digests[s.GetRecoveryEpoch()].Add(h.name, s.GetCheckpoints())
			}
		})
	}
	all.Wait()
	return v
}

// lookAtAll looks until every member has answered.
func (o *observer) lookAtAll() (v view) {
	o.w.await("a member does not answer", commandLimit, func(context.Context) error {
		v = o.look()
		for _, h := range o.w.members() {
			if v[h] == nil {
				return errors.New(h.name)
			}
		}
		return nil
	})
	return v
}

// leader returns the member that leads an epoch in the highest term, or nil.
func (v view) leader(epoch uint64) (leader *host) {
	for h, s := range v {
		if leads(s) && s.GetRecoveryEpoch() == epoch && s.GetTerm() > v[leader].GetTerm() {
			leader = h
		}
	}
	return leader
}

func leads(s *ballastv1.StatusResponse) bool {
	return s.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER
}

func (o *observer) run() {
	for range time.Tick(observeEvery) {
		v := o.look()
		second := o.suffering.begin(v)
		for h, s := range v {
			if leads(s) {
				go o.serve(h, s.GetRecoveryEpoch(), second)
			}
		}
	}
}

// pay asks one member for a credit, once. The client library might ask another one. It returns
// the entry's sequence number, or 0.
func (o *observer) pay(h *host, epoch uint64) uint64 {
	ctx, cancel := context.WithTimeout(context.Background(), observeEvery)
	defer cancel()
	p := payment{id: uuid.NewV7().String(), by: h.name, epoch: epoch, asked: time.Now()}
	op := client.NewCredit(till, 1, client.ID(p.id), client.WithAttempt(1), client.WithIssuedAt(p.asked))
	ctx = metadata.AppendToOutgoingContext(ctx, moneywire.ForwardHeader, moneywire.ForwardNever) // it asks what this member does
	answer, err := ballastv1.NewMoneyServiceClient(o.conns[h]).Submit(ctx, &ballastv1.SubmitRequest{Operations: []*ballastv1.Operation{op}})
	if err != nil || answer.GetResults()[0].GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED {
		return 0
	}
	p.sequence = answer.GetResults()[0].GetSequence()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.payments = append(o.payments, p)
	return p.sequence
}

// paidSince returns the payments that were asked for after a time.
func (o *observer) paidSince(t time.Time) []payment {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(o.payments), func(p payment) bool { return p.asked.Before(t) })
}

// awaitPayment checks that the cluster takes money within a time.
func (o *observer) awaitPayment(limit time.Duration) {
	since := time.Now()
	o.w.await("the cluster does not serve again", limit, func(context.Context) error {
		if len(o.paidSince(since)) == 0 {
			return errors.New("no payment was acknowledged")
		}
		return nil
	})
}

// settleLoss notes what a disaster may have done to the payments of earlier epochs. The data that
// the operator went on from had the entries up to kept. Those up to archived come back under new
// numbers. The operator accepts the loss of the others.
func (o *observer) settleLoss(struck time.Time, kept, archived uint64) {
	booked := o.w.booked()
	o.mu.Lock()
	defer o.mu.Unlock()
	var due []payment
	for _, p := range o.payments {
		switch early := p.asked.Before(struck); {
		case p.epoch == o.w.epoch.Load(), early && p.sequence <= kept:
		case early && p.sequence <= archived:
			o.w.count("payments applied again", 1)
			p.sequence = cmp.Or(booked[p.id], p.sequence)
		default:
			o.w.count("payments whose loss an operator accepted", 1)
			continue
		}
		due = append(due, p)
	}
	o.payments = due
}

// checkDigests first waits until two members, if there are two, have a digest of the same index.
func (o *observer) checkDigests() {
	o.w.await("there are no digests to compare", repairLimit, func(context.Context) error {
		o.mu.Lock()
		defer o.mu.Unlock()
		if len(o.w.members()) > 1 && o.digests[o.w.epoch.Load()].Compared(2) == 0 {
			return errors.New("no two members have a checkpoint in common")
		}
		return nil
	})
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, epoch := range slices.Sorted(maps.Keys(o.digests)) {
		o.w.count("digests compared", o.digests[epoch].Compared(2))
		for _, v := range o.digests[epoch].Check() {
			o.w.broken(string(v.Kind), "%s", v.Message)
		}
	}
}
