package brokers

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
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
	sink.awaitOutput("maximum messages exceeded")
	b.awaitPosition(name, limit)
	if at, _ := b.position(name); at != limit {
		b.t.Errorf("the position is %d, but the stream has only %d messages", at, limit)
	}
	to.withStream(jetstream.StreamConfig{})
	b.wantBooks(to, b.awaitSaved(name))
}

// TestReplicatedStream has a stream with three replicas refuse a part of a batch. From NATS 2.10
// on, such a stream then refuses the ids of that part for its whole duplicate window.
func TestReplicatedStream(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	b := openBank(t, testcluster.Options{Members: 1})
	routes := []string{newServer(t).address(), newServer(t).address(), newServer(t).address()}
	var to natsServer
	for i, route := range routes {
		to = startNATS(t, fmt.Sprintf(`server_name: n%d, cluster {name: test, listen: %q, routes: ["nats://%s"]}`,
			i, route, strings.Join(routes, `", "nats://`)))
	}
	js := to.connect()
	until(t, "the stream is created", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		config := jetstream.StreamConfig{Name: "BALLAST", Subjects: []string{"ballast.>"}, Replicas: 3, Duplicates: time.Hour}
		_, err := js.CreateStream(ctx, config)
		return err
	})
	part := subjectOf{to, "events"}
	sink, name := b.startSink(part, "events")
	b.awaitSaved(name)
	sink.Stop(patience)
	sink.wantExit(0)

	// The first new entry follows repeats in its batch, but another message in the stream.
	_, err := js.Publish(t.Context(), "ballast.other", nil)
	must(t, err)
	must(t, b.load(16, 300))
	b.start("sink", "set", name, "--after=0").wantExit(0)
	b.startSink(part, "events")
	if repeats := b.wantBooks(part, b.awaitSaved(name)); repeats > 0 {
		t.Errorf("%d repeats", repeats)
	}
}
