package doctor

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
)

const (
	// sinkTimeout is how long a sink may hear nothing, or wait for its database, before it is
	// reported.
	sinkTimeout = time.Minute
	// sinkLag is how many entries a sink may lack. A busy cluster writes as many in a minute.
	sinkLag = 100_000
)

// Sink is the status of a sink, which keeps tables of a database up to date or sends events.
type Sink struct {
	// Address is the one that was asked. Err says why there is no answer.
	Address, Err string
	// Behind is how many entries its tables lack. Heard is when it last heard from the feed.
	Behind uint64
	Heard  time.Time
	// Waiting means that it waits for its database, because of LastError.
	Waiting   bool
	LastError string
	// Webhook is the name of a webhook sink, and empty for another one. Failed is how many events
	// it has given up.
	Webhook string
	Failed  int
	// Broker is the name of a Kafka or NATS sink, such as kafka/events.
	Broker string
}

// checkSinks checks the sinks that the caller named.
func checkSinks(c *diagnosis) {
	for _, s := range c.Sinks {
		switch {
		case s.Err != "":
			c.add(conditions.SinkSilent.New("the sink at %s does not answer: %s", s.Address, s.Err))
		case s.Webhook != "" || s.Broker != "":
			checkEventSink(c, &s)
		case s.isBehind(c.At):
			why := "it is still reading"
			if s.Waiting {
				why = "it is waiting for its database: " + s.LastError
			}
			c.add(conditions.SinkBehind.New("the sink at %s is %d entries behind: %s", s.Address, s.Behind, why))
		}
	}
}

func (s *Sink) isBehind(now time.Time) bool {
	return s.Waiting || s.Behind > sinkLag || now.Sub(s.Heard) > sinkTimeout
}

func checkEventSink(c *diagnosis, s *Sink) {
	if s.isBehind(c.At) {
		who := "webhook sink " + s.Webhook
		if s.Broker != "" {
			who = "sink " + s.Broker
		}
		what := fmt.Sprintf("the %s at %s is %d entries behind", who, s.Address, s.Behind)
		if s.LastError != "" {
			what += "; its last error: " + s.LastError
		}
		c.add(conditions.SinkBehind.New("%s", what))
	}
	if s.Failed > 0 {
		c.add(conditions.SinkFailedEvents.New("the webhook sink %s has given up events that its receiver kept rejecting: %d",
			s.Webhook, s.Failed).
			Advise("list them with ballast sink failed %s, repair the receiver, then run ballast sink resend %[1]s --all", s.Webhook))
	}
}
