package brokers

import (
	"net"
	"sync"
	"syscall"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// wantWait checks that a sink starts, and names the cause for which it waits.
func (b *bank) wantWait(to broker, name, cause string, flags ...string) {
	b.t.Helper()
	sink, _ := b.startSink(to, name, flags...)
	defer sink.kill()
	sink.awaitOutput("waiting for the broker")
	sink.awaitOutput(cause)
}

// testAdvertisedAddress has a broker advertise an address at which nothing listens.
func testAdvertisedAddress(b *bank) {
	to, cluster := kafkaInProcess(b.t)
	nowhere := newServer(b.t)
	cluster.ControlKey(int16(kmsg.Metadata), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		answer := request.ResponseKind().(*kmsg.MetadataResponse)
		answer.Brokers = []kmsg.MetadataResponseBroker{{Host: "127.0.0.1", Port: int32(nowhere.port)}}
		answer.Topics = []kmsg.MetadataResponseTopic{{Topic: new("ballast"), Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)}}
		return answer, nil, true
	})
	sink, _ := b.startSink(to, "advertised")
	defer sink.kill()
	b.awaitStatus("cannot be reached at " + nowhere.address() + ".* advertised.listeners")
}

// testProxyHangsUp starts sinks behind a proxy whose broker is down.
func testProxyHangsUp(b *bank) {
	proxy := kafkaServer{newServer(b.t)}
	listener, err := net.Listen("tcp", proxy.address())
	must(b.t, err)
	var serving sync.WaitGroup
	defer serving.Wait()
	defer listener.Close()
	serving.Go(func() {
		for {
			connection, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = connection.Read(make([]byte, 4096)) // unread bytes would turn the end into a reset
			connection.Close()
		}
	})
	const cause = "the broker closed the connection"
	b.wantWait(proxy, "proxy", cause)
	b.wantWait(proxy, "proxy-login", cause, "--tls", "--sasl=plain", "--user=me", "--password-file", writeFile(b.t, password))
}

// testSilentStream has a server stop answering, as a stream does while it elects a leader.
func testSilentStream(b *bank) {
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{})
	sink, name := b.startSink(to, "silent")
	defer sink.kill()
	b.awaitSaved(name)
	must(b.t, syscall.Kill(to.process.PID(), syscall.SIGSTOP))
	must(b.t, b.load(1, 3))
	sink.awaitOutput("check that the stream has a leader")
	must(b.t, syscall.Kill(to.process.PID(), syscall.SIGCONT))
	if repeats := b.wantBooks(to, b.awaitSaved(name)); repeats > 0 {
		b.t.Errorf("%d repeats", repeats)
	}
}
