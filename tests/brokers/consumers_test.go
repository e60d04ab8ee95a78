package brokers

import (
	"github.com/nats-io/nats.go/jetstream"
)

// testCopies copies the stream in the three ways that NATS offers.
func testCopies(b *bank) {
	again := &jetstream.RePublish{Source: "ballast.>", Destination: "again.>"}
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{Subjects: []string{"ballast.>"}, RePublish: again})
	copies := []jetstream.StreamConfig{
		{Name: "MIRROR", Mirror: &jetstream.StreamSource{Name: "BALLAST"}},
		{Name: "SOURCED", Sources: []*jetstream.StreamSource{{Name: "BALLAST"}}},
		{Name: "REPUBLISHED", Subjects: []string{"again.>"}},
	}
	js := to.connect()
	for _, config := range copies {
		_, err := js.CreateStream(b.t.Context(), config)
		must(b.t, err)
	}
	newest := b.wantWork(to, "copies")
	stream, err := js.Stream(b.t.Context(), "BALLAST")
	must(b.t, err)
	last, err := stream.GetMsg(b.t.Context(), newest)
	must(b.t, err)
	if len(last.Header) != 2 || last.Header.Get(jetstream.MsgIDHeader) != last.Header.Get("event-id") {
		b.t.Fatalf("want only the same id in event-id and Nats-Msg-Id, got the headers %v", last.Header)
	}
	for _, config := range copies {
		b.wantBooks(to.readStored(config.Name, newest), newest)
	}
}
