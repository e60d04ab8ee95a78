// Package broker publishes the feed to a message broker, one message for each entry. The packages
// kafka and nats beside it make the connections.
//
// One batch is in flight at a time, and it begins with the oldest message that the broker has not
// acknowledged. A Connection never stores a message without the one before it. So the first copies
// of all entries are in order, even while a process that has lost the lease still publishes: all
// that such a process can add out of turn is a repeat.
package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/workers"
)

const (
	// maxBatch is how many messages may be in flight.
	maxBatch = 2000
	// Timeout limits connecting, and the wait for the acknowledgement of a batch.
	Timeout = 30 * time.Second
	// stopTimeout is how long a sink that stops still waits for that acknowledgement, so that the
	// next process repeats nothing.
	stopTimeout = 3 * time.Second
	// overdue is when the status begins to name that wait as a problem.
	overdue = 5 * time.Second
	// Pauses while the broker accepts nothing.
	firstPause = 100 * time.Millisecond
	maxPause   = 5 * time.Second
)

// Message is an entry as a webhook has it.
type Message struct {
	Sequence uint64
	// ID is the event's id, and Kind is the kind of the entry.
	ID, Kind string
	Body     []byte
}

// Connection is a connection to a broker. It is closed after its first error.
type Connection interface {
	// Publish stores the first messages of a batch in order, and returns how many the broker has
	// acknowledged. That may be fewer than all, even without an error. An error is about the
	// next message.
	Publish(ctx context.Context, batch []Message) (acknowledged int, err error)
	Close()
}

// Dial connects to a broker, and checks that the topic or the stream exists.
type Dial func(ctx context.Context) (Connection, error)

// ErrTooLarge means that the broker refuses one message because of its size.
var ErrTooLarge = errors.New("the message is too large")

// refusal is an error that waiting is unlikely to end.
type refusal struct{ error }

// Refusef returns an error of Dial that needs a person, such as a wrong password.
func Refusef(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

// Run publishes until ctx ends. A refusal ends it only at the start, also if it would stand by.
// Later the sink waits, because the broker may be repaired under it.
func Run(ctx context.Context, cluster workers.SinkCluster, c workers.SinkConfig, dial Dial) error {
	p := &publisher{dial: dial}
	defer p.disconnect()
	timed, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	err := p.connect(timed)
	if _, refused := errors.AsType[refusal](err); refused && ctx.Err() == nil {
		return err
	}
	if err != nil && ctx.Err() == nil {
		c.Logger.Warn("the sink starts without the broker, and entries will wait for it", "error", err)
	}
	return workers.RunSink(ctx, cluster, c, func(t *workers.Turn) workers.Delivery { return &delivery{Turn: t, publisher: p} })
}

// publisher keeps a connection from one batch to the next.
type publisher struct {
	dial       Dial
	connection Connection
}

func (p *publisher) connect(ctx context.Context) (err error) {
	if p.connection == nil {
		p.connection, err = p.dial(ctx)
	}
	return err
}

func (p *publisher) disconnect() {
	if p.connection != nil {
		p.connection.Close()
		p.connection = nil
	}
}

func (p *publisher) publish(turn context.Context, batch []Message) (acknowledged int, err error) {
	connecting, cancel := context.WithTimeout(turn, Timeout)
	defer cancel()
	if err := p.connect(connecting); err != nil {
		return 0, err
	}
	ctx, stop := context.WithTimeout(context.WithoutCancel(turn), Timeout)
	defer stop()
	defer context.AfterFunc(turn, func() { time.AfterFunc(stopTimeout, stop) })()
	if acknowledged, err = p.connection.Publish(ctx, batch); err != nil {
		p.disconnect()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("the broker acknowledged nothing for %s: check that it runs and has a quorum", Timeout)
	}
	return acknowledged, err
}
