package brokers

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// subjectOf is the part of a stream whose subjects continue with a word after "ballast.".
type subjectOf struct {
	natsServer
	word string
}

func (s subjectOf) sinkArgs() []string {
	return append(s.natsServer.sinkArgs(), "--subject=ballast."+s.word)
}

func (s subjectOf) read() (part []message) {
	for _, m := range s.natsServer.read() {
		if kind, found := strings.CutPrefix(m.kind, s.word+"."); found {
			part = append(part, message{m.id, kind, m.body})
		}
	}
	return part
}

// testSharedStream has two sinks send the same events to different subjects of one stream.
func testSharedStream(b *bank) {
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{Subjects: []string{"ballast.>"}})
	parts := []subjectOf{{to, "invoices"}, {to, "fraud"}}
	for _, part := range parts {
		_, name := b.startSink(part, part.word)
		b.awaitSaved(name)
	}
	must(b.t, b.load(16, 300))
	for _, part := range parts {
		if repeats := b.wantBooks(part, b.awaitSaved("nats/"+part.word)); repeats > 0 {
			b.t.Errorf("%d repeats", repeats)
		}
	}
}

// testFullStream has a stream refuse new messages until its limit is raised.
func testFullStream(b *bank) {
	const limit = 10
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{MaxMsgs: limit, Discard: jetstream.DiscardNew})
	sink, name := b.startSink(to, "full")
	sink.AwaitOutput("maximum messages exceeded")
	b.awaitPosition(name, limit)
	if at, _ := b.position(name); at != limit {
		b.t.Errorf("the position is %d, but the stream has only %d messages", at, limit)
	}
	to.withStream(jetstream.StreamConfig{})
	b.wantBooks(to, b.awaitSaved(name))
	if got := strings.Count(sink.Output(), advice); got != 1 {
		b.t.Errorf("over several connections, the sink advised atomic batches %d times", got)
	}
}

// testOtherStream has a second stream take one of the sink's subjects.
func testOtherStream(b *bank) {
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{Subjects: []string{"ballast.credit"}})
	_, err := to.connect().CreateStream(b.t.Context(), jetstream.StreamConfig{Name: "OTHER", Subjects: []string{"ballast.debit"}})
	must(b.t, err)
	must(b.t, b.load(1, 3))
	b.wantWait(to, "other", "let only one stream take ballast.*", "--kind=credit,debit")
}

// testInFlight checks that many messages in flight keep their order while nothing fails.
func testInFlight(b *bank) {
	must(b.t, b.load(16, 300))
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{})
	if repeats := b.wantBooks(to, b.wantWork(to, "in-flight", "--in-flight=100")); repeats > 0 {
		b.t.Errorf("%d repeats", repeats)
	}
}

// testPurged refills a stream that still remembers the ids of its purged messages.
func testPurged(b *bank) {
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{Duplicates: time.Hour})
	b.wantWork(to, "before-purge")
	stream, err := to.connect().Stream(b.t.Context(), "BALLAST")
	must(b.t, err)
	must(b.t, stream.Purge(b.t.Context()))
	newest := b.wantWork(to, "after-purge")
	b.wantBooks(to, newest)
}

// testRefillWithNewEntries has old and new entries in one batch. A purged stream calls the old ones
// repeats, so they are sent again, and are stored after the new ones.
func testRefillWithNewEntries(b *bank) {
	refill := func(to broker, empty func(), flags ...string) {
		b.wantWork(to, "refill", flags...)
		empty()
		must(b.t, b.load(1, 3))
		name := to.sinkArgs()[0] + "/refill"
		b.start("sink", "set", name, "--after=0").WantExit(0)
		sink, _ := b.startSink(to, "refill", flags...)
		defer sink.Kill()
		until(b.t, "the sink has sent all entries, or reports a loss", func(context.Context) error {
			if at, newest := b.position(name); at < newest && !strings.Contains(sink.Output(), "has lost messages") {
				return fmt.Errorf("it is at %d of %d", at, newest)
			}
			return nil
		})
		if at, newest := b.position(name); at != newest || uint64(len(to.read())) != newest {
			b.t.Errorf("%s is at %d of %d, and has sent %d messages:\n%s", name, at, newest, len(to.read()), sink.Output())
		}
	}
	server := startNATS(b.t, "").withStream(jetstream.StreamConfig{Duplicates: time.Hour})
	stream, err := server.connect().Stream(b.t.Context(), "BALLAST")
	must(b.t, err)
	refill(server, func() { must(b.t, stream.Purge(b.t.Context())) }, "--in-flight=2000")
	topic, _ := kafkaInProcess(b.t)
	refill(topic, func() { topic.recreate(nil) })
}

// testGaps refills streams that remember the ids of messages which they lack, although their
// oldest message does not show that.
func testGaps(b *bank) {
	refill := func(to broker, stream natsServer, name, subjects string) {
		b.wantWork(to, name)
		opened, err := stream.connect().Stream(b.t.Context(), "BALLAST")
		must(b.t, err)
		must(b.t, opened.Purge(b.t.Context(), jetstream.WithPurgeSubject(subjects)))
		b.start("sink", "set", "nats/"+name, "--after=0").WantExit(0)
		b.wantBooks(to, b.wantWork(to, name))
	}
	shared := startNATS(b.t, "").withStream(jetstream.StreamConfig{Subjects: []string{"ballast.>"}, Duplicates: time.Hour})
	b.wantWork(subjectOf{shared, "kept"}, "gaps-kept")
	refill(subjectOf{shared, "purged"}, shared, "gaps-subject", "ballast.purged.*")

	interest := startNATS(b.t, "").withStream(jetstream.StreamConfig{Retention: jetstream.InterestPolicy, Duplicates: time.Hour})
	_, err := interest.connect().CreateConsumer(b.t.Context(), "BALLAST", jetstream.ConsumerConfig{Durable: "reader"})
	must(b.t, err)
	refill(interest, interest, "gaps-interest", "ballast.*")
}

// testLeaderless plays a replica that answers for a stream without a leader. Such a replica may be
// behind, and must not make the stream look recreated.
func testLeaderless(b *bank) {
	to := startNATS(b.t, "")
	replica := to.connect().Conn()
	for subject, answer := range map[string]string{
		"NAMES":        `{"total": 1, "streams": ["BALLAST"]}`,
		"INFO.BALLAST": `{"config": {"name": "BALLAST", "storage": "file", "num_replicas": 3}, "cluster": {"name": "hub"}}`,
	} {
		_, err := replica.Subscribe("$JS.hub.API.STREAM."+subject, func(m *nats.Msg) { _ = m.Respond([]byte(answer)) })
		must(b.t, err)
	}
	must(b.t, replica.Flush())
	sink, _ := b.startSink(to, "leaderless", "--domain=hub")
	defer sink.Kill()
	sink.AwaitOutput("waiting for the broker")
	if !strings.Contains(sink.Output(), "the stream BALLAST has no leader") {
		b.t.Error("the sink believes a replica without a leader")
	}
}
