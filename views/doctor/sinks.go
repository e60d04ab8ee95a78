package doctor

import (
	"fmt"
	"time"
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
			c.add(Finding{
				Check: "sink-silent", Severity: Warning,
				What:  fmt.Sprintf("the sink at %s does not answer: %s", s.Address, s.Err),
				Do:    "start it again with the same command: it continues where it stopped",
				DoNot: "do not delete it or create its tables again: nothing is lost",
			})
		case s.Webhook != "" || s.Broker != "":
			checkEventSink(c, &s)
		case s.isBehind(c.At):
			why := "it is still reading"
			if s.Waiting {
				why = "it is waiting for its database: " + s.LastError
			}
			c.add(Finding{
				Check: "sink-behind", Severity: Warning,
				What: fmt.Sprintf("the sink at %s is %d entries behind: %s", s.Address, s.Behind, why),
				Do:   "check its database and its log", DoNot: "do not close books that are based on its tables before it has caught up",
			})
		}
	}
}

func (s *Sink) isBehind(now time.Time) bool {
	return s.Waiting || s.Behind > sinkLag || now.Sub(s.Heard) > sinkTimeout
}

func checkEventSink(c *diagnosis, s *Sink) {
	if s.isBehind(c.At) {
		who, receiver := "webhook sink "+s.Webhook, "receiver"
		if s.Broker != "" {
			who, receiver = "sink "+s.Broker, "broker"
		}
		what := fmt.Sprintf("the %s at %s is %d entries behind", who, s.Address, s.Behind)
		if s.LastError != "" {
			what += "; its last error: " + s.LastError
		}
		c.add(Finding{
			Check: "sink-behind", Severity: Warning, What: what,
			Do: "check its " + receiver + " and its log: it keeps trying by itself", DoNot: "do not move its position: that skips events",
		})
	}
	if s.Failed > 0 {
		c.add(Finding{
			Check: "sink-failed-events", Severity: Warning,
			What:  fmt.Sprintf("the webhook sink %s has given up events that its receiver kept rejecting: %d", s.Webhook, s.Failed),
			Do:    fmt.Sprintf("list them with ballast sink failed %s, repair the receiver, then run ballast sink resend %[1]s --all", s.Webhook),
			DoNot: "do not wait until their entries expire",
		})
	}
}
