package brokers

import (
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kmsg"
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

// testKafkaJS reads with a library that has no codec but gzip.
func testKafkaJS(b *bank) {
	_, noNode := exec.LookPath("node")
	if _, err := os.Stat("node_modules/kafkajs"); err != nil || noNode != nil {
		b.t.Skip("install Node, and run npm ci --prefix tests/brokers")
	}
	to, _ := kafkaInProcess(b.t)
	newest := b.wantWork(to, "kafkajs")
	b.wantBooks(to.readWith("node", "read.js", to.address(), fmt.Sprint(newest)), newest)
}

func testCompression(b *bank) {
	for number, codec := range []string{"", "gzip", "snappy", "lz4", "zstd"} { // in the order of the protocol
		to, cluster := kafkaInProcess(b.t)
		var highest atomic.Int64 // a batch stays uncompressed if that is smaller
		cluster.ControlKey(int16(kmsg.Produce), func(request kmsg.Request) (kmsg.Response, error, bool) {
			var batch kmsg.RecordBatch
			if err := batch.ReadFrom(request.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records); err != nil {
				b.t.Error(err)
			}
			highest.Store(max(highest.Load(), int64(batch.Attributes&7)))
			return nil, nil, false
		})
		var flags []string
		if codec != "" {
			flags = []string{"--compression", codec}
		}
		b.wantBooks(to, b.wantWork(to, "codec"+codec, flags...))
		if highest.Load() != int64(number) {
			b.t.Errorf("with %v, the batches have codec %d, want %d", flags, highest.Load(), number)
		}
	}
}
