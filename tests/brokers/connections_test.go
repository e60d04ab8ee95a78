package brokers

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nkeys"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// wantWait checks that a sink starts, and names the cause for which it waits.
func (b *bank) wantWait(to broker, name, cause string, flags ...string) {
	b.t.Helper()
	sink, _ := b.startSink(to, name, flags...)
	defer sink.Kill()
	sink.AwaitOutput("waiting for the broker")
	sink.AwaitOutput(cause)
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
	defer sink.Kill()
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

func testNATSToken(b *bank) {
	to := startNATS(b.t, fmt.Sprintf("authorization {token: %q}", password), nats.Token(password)).withStream(jetstream.StreamConfig{})
	b.wantBooks(to, b.wantWork(to, "token", "--token-file", writeFile(b.t, password+"\n")))
	b.wantRefusal(to, "refused the login", "--token-file", writeFile(b.t, "wrong"))
	b.wantRefusal(to, "--token-file: the file cannot be read", "--token-file", password)
}

func testNKey(b *bank) {
	newUser := func() (key nkeys.KeyPair, public, seedFile string) {
		key, err := nkeys.CreateUser(nkeys.AlgEd25519)
		must(b.t, err)
		public, err = key.PublicKey()
		must(b.t, err)
		seed, err := key.Seed()
		must(b.t, err)
		return key, public, writeFile(b.t, string(seed)+"\n")
	}
	key, public, seedFile := newUser()
	to := startNATS(b.t, fmt.Sprintf("authorization {users: [{nkey: %s}]}", public), nats.Nkey(public, key.Sign))
	to.withStream(jetstream.StreamConfig{})
	b.wantBooks(to, b.wantWork(to, "nkey", "--nkey-file", seedFile))
	_, _, stranger := newUser()
	b.wantRefusal(to, "refused the login", "--nkey-file", stranger)
	b.wantRefusal(to, "expected a user's seed", "--nkey-file", writeFile(b.t, public))
}

// testDomain publishes through a leaf node to a stream in the domain of its hub.
func testDomain(b *bank) {
	link := newServer(b.t).address()
	hub := startJetStream(b.t, "domain: hub", fmt.Sprintf("leafnodes {listen: %q}", link)).withStream(jetstream.StreamConfig{})
	leaf := startJetStream(b.t, "domain: leaf", fmt.Sprintf(`leafnodes {remotes: [{url: "nats://%s"}]}`, link))
	remote, err := jetstream.NewWithDomain(leaf.connect().Conn(), "hub")
	must(b.t, err)
	ask(b.t, "the leaf node has joined", func(ctx context.Context) error {
		_, err := remote.Stream(ctx, "BALLAST")
		return err
	})
	b.wantRefusal(leaf, "check --subject and --domain")
	b.wantRefusal(leaf, "check --domain", "--domain=typo")
	b.wantBooks(hub, b.wantWork(leaf, "domain", "--domain=hub"))
}

// testSilentStream has a server stop answering, as a stream does while it elects a leader.
func testSilentStream(b *bank) {
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{})
	sink, name := b.startSink(to, "silent")
	defer sink.Kill()
	b.awaitSaved(name)
	must(b.t, syscall.Kill(to.process.PID(), syscall.SIGSTOP))
	must(b.t, b.load(1, 3))
	sink.AwaitOutput("check that the stream has a leader")
	must(b.t, syscall.Kill(to.process.PID(), syscall.SIGCONT))
	if repeats := b.wantBooks(to, b.awaitSaved(name)); repeats > 0 {
		b.t.Errorf("%d repeats", repeats)
	}
}
