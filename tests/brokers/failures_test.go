package brokers

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nkeys"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

const password = "correct horse battery"

// TestOneCluster has the tests that can share a cluster. They run in turn, because each compares
// the balances.
func TestOneCluster(t *testing.T) {
	t.Parallel()
	b := openBank(t, testcluster.Options{Members: 1})
	for name, test := range map[string]func(*bank){
		"events": testEvents, "flags": testFlags, "missing": testMissing,
		"kafka-login": testKafkaLogin, "kafka-too-large": testKafkaTooLarge, "kafka-acknowledgement": testKafkaAcknowledgement,
		"nats-login": testNATSLogin, "nats-credentials": testNATSCredentials, "nats-too-large": testNATSTooLarge,
		"nats-shared": testSharedStream, "nats-full": testFullStream, "kafka-librdkafka": testLibrdkafka,
	} {
		t.Run(name, func(t *testing.T) { test(b.in(t)) })
	}
}

// TestDestinations has more tests that share a cluster.
func TestDestinations(t *testing.T) {
	t.Parallel()
	b := openBank(t, testcluster.Options{Members: 1})
	for name, test := range map[string]func(*bank){
		"kafka-settings": testTopicSettings, "kafka-compression": testCompression, "kafkajs": testKafkaJS,
		"kafka-advertised": testAdvertisedAddress, "kafka-proxy": testProxyHangsUp,
		"nats-settings": testStreamSettings, "nats-interest": testInterest, "nats-unreadable": testUnreadableStream,
		"nats-token": testNATSToken, "nats-nkey": testNKey, "nats-domain": testDomain, "nats-copies": testCopies,
		"nats-silent": testSilentStream, "nats-other-stream": testOtherStream, "nats-in-flight": testInFlight, "nats-purged": testPurged,
		"nats-gaps": testGaps, "nats-leaderless": testLeaderless, "overtaken": testOvertaken, "refill": testRefillWithNewEntries,
	} {
		t.Run(name, func(t *testing.T) { test(b.in(t)) })
	}
}

// testEvents compares the messages with what a webhook sink sends for the same filter.
func testEvents(b *bank) {
	var mu sync.Mutex
	want := map[string]string{}
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		want[r.Header.Get("Webhook-Id")] = string(body)
	}))
	defer receiver.Close()
	filter := []string{"--kind=credit", "--ledger=usd"}
	secret := writeFile(b.t, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")
	b.start(append([]string{"sink", "webhook", "--name=same", "--after=0", "--url", receiver.URL, "--secret-file", secret}, filter...)...)
	b.awaitSaved("same")
	mu.Lock()
	defer mu.Unlock()
	eachBroker(b.t, func(t *testing.T, startBroker func() broker) {
		to := startBroker()
		_, name := b.in(t).startSink(to, "same", filter...)
		b.in(t).awaitSaved(name)
		got := map[string]string{}
		for _, m := range to.read() {
			got[m.id] = m.body
		}
		if len(want) < len(accounts) || !maps.Equal(got, want) {
			t.Errorf("the broker has %v, and the receiver of webhooks %v", got, want)
		}
		b.in(t).start("sink", "list").WantExit(0, name)
	})
}

func testFlags(b *bank) {
	kafka, _ := kafkaInProcess(b.t)
	for line, want := range map[string]string{
		"kafka":                               "--brokers: expected host:port",
		"kafka --brokers ADDRESS --topic a/b": "--topic",
		"kafka --brokers ADDRESS --user me --password-file file": "needs --sasl",
		"kafka --brokers ADDRESS --user me --sasl plain":         "--password-file",
		"nats --url nats://me:secret@ADDRESS":                    "use --user and --password-file",
		"kafka --brokers ADDRESS --compression zip":              "--compression",
		"nats --url nats://ADDRESS --in-flight 0":                "--in-flight",
		"nats --url nats://ADDRESS --domain a.b":                 "--domain",
		"nats --url nats://ADDRESS --token-file a --nkey-file b": "only one of",
		"nats --url nats://ADDRESS --subject a.*":                "--subject",
		"nats --url nats://ADDRESS --broker-cert file":           "--broker-key",
	} {
		words := strings.Fields(strings.ReplaceAll(line, "ADDRESS", kafka.address()))
		b.start(slices.Concat([]string{"sink", words[0], "--name=flags"}, words[1:])...).WantExit(2, want)
	}
	b.start("sink", "kafka", "--name=a/b", "--brokers", kafka.address()).WantExit(1, "1 to 48 letters")
	b.start("sink", "webhook", "--name=kafka/events", "--url=http://"+kafka.address()).WantExit(1, "1 to 63 letters")
	for _, name := range []string{"postgres/books", "webhook/mail", "kafka/", "kafka/a/b", "nats/" + strings.Repeat("a", 49)} {
		_, err := b.client.SaveSink(b.t.Context(), &ballastv1.SaveSinkRequest{Sink: &ballastv1.Sink{Name: name}})
		if !strings.Contains(fmt.Sprint(err), "name: want 1 to") {
			b.t.Errorf("saving %s: %v", name, err)
		}
	}
}

// wantRefusal checks that a sink exits at its start, and leaves no record.
func (b *bank) wantRefusal(to broker, want string, flags ...string) {
	b.t.Helper()
	sink, name := b.startSink(to, "refused", flags...)
	sink.WantExit(1, want)
	if list, err := b.client.Sinks(b.t.Context(), name); err != nil || len(list.GetSinks()) > 0 {
		b.t.Errorf("it left %v, %v", list, err)
	}
}

// wantWork checks that a new sink publishes all entries.
func (b *bank) wantWork(to broker, name string, flags ...string) (newest uint64) {
	b.t.Helper()
	sink, name := b.startSink(to, name, flags...)
	defer sink.Kill()
	return b.awaitSaved(name)
}

func testMissing(b *bank) {
	kafka, _ := kafkaInProcess(b.t, kfake.AllowAutoTopicCreation())
	b.wantRefusal(kafka, "the topic typo does not exist", "--topic=typo")
	server := startNATS(b.t, "")
	b.wantRefusal(server, "no stream takes the subjects ballast.*")
	b.wantRefusal(server.withStream(jetstream.StreamConfig{Storage: jetstream.MemoryStorage}), "file storage")
}

// TestOutage starts a sink while its broker is down. In the slow tier there are more entries than
// may wait in memory.
func TestOutage(t *testing.T) {
	t.Parallel()
	b := openBank(t, testcluster.Options{Members: 1})
	if slow.Enabled() {
		must(t, b.load(256, 3*workers.MaxPending))
	}
	eachBroker(t, func(t *testing.T, startBroker func() broker) {
		b := b.in(t)
		to := startBroker()
		monitor := newServer(t).address()
		to.kill()
		_, name := b.startSink(to, "outage", "--status-address", monitor)
		b.awaitStatus(to.sinkArgs()[0] + ` outage on \S+ has a problem .the broker cannot be reached`)
		answer, err := http.Get("http://" + monitor + "/status")
		must(t, err)
		var status workers.SinkStatus
		must(t, errors.Join(json.NewDecoder(answer.Body).Decode(&status), answer.Body.Close()))
		if !status.Waiting || status.Position != 0 || status.Broker.Name != name || status.Broker.Pending >= 2*workers.MaxPending {
			t.Errorf("its status is %+v", status)
		}
		to.restart()
		b.wantBooks(to, b.awaitSaved(name))
	})
}

// certificate returns a certificate for 127.0.0.1 that is its own authority, and its files.
func certificate(t *testing.T) (pair tls.Certificate, certificateFile, keyFile string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "broker"}, NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA: true, BasicConstraintsValid: true,
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	certificateFile = writeFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})))
	keyFile = writeFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded})))
	return tls.Certificate{Certificate: [][]byte{signed}, PrivateKey: key}, certificateFile, keyFile
}

func testKafkaLogin(b *bank) {
	pair, ca, _ := certificate(b.t)
	options := []kfake.Opt{kfake.TLS(&tls.Config{Certificates: []tls.Certificate{pair}}), kfake.EnableSASL()}
	mechanisms := []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}
	for _, mechanism := range mechanisms {
		options = append(options, kfake.Superuser(mechanism, "me", password))
	}
	to, cluster := kafkaInProcess(b.t, options...)
	login := []string{"--broker-ca", ca, "--user=me", "--password-file", writeFile(b.t, password+"\n")}
	for _, mechanism := range mechanisms {
		b.wantWork(to, mechanism, append(login, "--sasl", mechanism)...)
	}
	b.wantRefusal(to, "certificate is not trusted", "--tls")
	b.wantWait(to, "no-tls", "check --tls")
	b.wantWait(to, "no-login", "the login", "--broker-ca", ca)
	b.wantRefusal(to, "the file cannot be read", append(login, "--sasl=plain", "--password-file", password)...)
	// kfake hangs up after a wrong password. Kafka answers with an error.
	b.wantWait(to, "wrong-login", "the login", append(login, "--sasl=plain", "--password-file", writeFile(b.t, "wrong"))...)
	cluster.ControlKey(int16(kmsg.SASLAuthenticate), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		answer := request.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		answer.ErrorCode = kerr.SaslAuthenticationFailed.Code
		return answer, nil, true
	})
	b.wantRefusal(to, "refused the login", append(login, "--sasl=plain")...)
}

// testKafkaTooLarge has a limit that only batches exceed, and one that a single message exceeds.
func testKafkaTooLarge(b *bank) {
	must(b.t, b.load(16, 1000))
	to, _ := kafkaInProcess(b.t, kfake.BrokerConfigs(map[string]string{"message.max.bytes": "20000"}))
	if repeats := b.wantBooks(to, b.wantWork(to, "small-batches")); repeats > 0 {
		b.t.Errorf("%d repeats", repeats)
	}
	to, _ = kafkaInProcess(b.t, kfake.BrokerConfigs(map[string]string{"message.max.bytes": "100"}))
	sink, name := b.startSink(to, "too-large")
	sink.WantExit(1, "entry 1 has", "max.message.bytes", "ballast sink set "+name+" --after 1")
}

// testKafkaAcknowledgement checks the producer's settings on the wire, and that its position waits
// for the acknowledgement.
func testKafkaAcknowledgement(b *bank) {
	to, cluster := kafkaInProcess(b.t)
	var requests atomic.Int64
	var failing atomic.Bool
	failing.Store(true)
	cluster.ControlKey(int16(kmsg.Produce), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		produce := request.(*kmsg.ProduceRequest)
		var batch kmsg.RecordBatch
		if err := batch.ReadFrom(produce.Topics[0].Partitions[0].Records); err != nil || produce.Acks != -1 || batch.ProducerID < 0 {
			b.t.Errorf("want acks=all from an idempotent producer, got acks=%d from producer %d: %v", produce.Acks, batch.ProducerID, err)
		}
		requests.Add(1)
		return nil, errors.New("hang up"), failing.Load()
	})
	sink, name := b.startSink(to, "acknowledgement", "--lease=1s")
	sink.AwaitOutput("no acknowledgement for 5s")
	until(b.t, "the sink retries", func(context.Context) error {
		if requests.Load() < 3 {
			return errors.New("not yet")
		}
		return nil
	})
	if at, _ := b.position(name); at != 0 {
		b.t.Errorf("the position is %d without an acknowledgement", at)
	}
	failing.Store(false)
	b.wantBooks(to, b.awaitSaved(name))
}

// testLibrdkafka publishes to librdkafka's mock cluster, which shares no code with the producer.
func testLibrdkafka(b *bank) {
	args := []string{"-C", "-b", newServer(b.t).address(), "-X", "test.mock.num.brokers=1", "-t", "ballast", "-d", "mock"}
	mock := start(b.t, childproc.Spec{Path: program(b.t, "kcat"), Args: args})
	mock.AwaitOutput("Received MetadataRequest")
	port, err := strconv.Atoi(regexp.MustCompile(`replaced with 127.0.0.1:(\d+)`).FindStringSubmatch(mock.Output())[1])
	must(b.t, err)
	to := kafkaServer{&server{t: b.t, port: port}}
	b.wantBooks(to, b.wantWork(to, "librdkafka"))
}

func testNATSLogin(b *bank) {
	_, ca, key := certificate(b.t)
	config := fmt.Sprintf(`tls {cert_file: %[1]q, key_file: %[2]q, ca_file: %[1]q, verify: true}
		authorization {users: [
			{user: admin, password: admin}
			{user: me, password: %[3]q, permissions: {
				publish: ["ballast.*", "$JS.API.STREAM.NAMES", "$JS.API.STREAM.INFO.BALLAST"], subscribe: "_INBOX.>"}}
			{user: guest, password: %[3]q, permissions: {publish: "other"}}
		]}`, ca, key, password)
	to := startNATS(b.t, config, nats.RootCAs(ca), nats.ClientCert(ca, key), nats.UserInfo("admin", "admin"))
	to.withStream(jetstream.StreamConfig{})
	login := []string{"--broker-ca", ca, "--broker-cert", ca, "--broker-key", key, "--user=me", "--password-file", writeFile(b.t, password)}
	b.wantBooks(to, b.wantWork(to, "login", login...))
	b.wantRefusal(to, "refused the login", append(login, "--password-file", writeFile(b.t, "wrong"))...)
	b.wantWait(to, "guest", "denies access", append(login, "--user=guest")...)
	b.wantRefusal(to, "certificate is not trusted", "--tls")
	b.wantRefusal(startNATS(b.t, ""), "does not use TLS", "--tls")
}

func testNATSCredentials(b *bank) {
	t := b.t
	newKey := func(create func(nkeys.Alg) (nkeys.KeyPair, error)) (nkeys.KeyPair, string) {
		pair, err := create(nkeys.AlgEd25519)
		must(t, err)
		public, err := pair.PublicKey()
		must(t, err)
		return pair, public
	}
	sign := func(claims jwt.Claims, signer nkeys.KeyPair) string {
		token, err := claims.Encode(signer)
		must(t, err)
		return token
	}
	credentials := func(account nkeys.KeyPair) string {
		user, id := newKey(nkeys.CreateUser)
		seed, err := user.Seed()
		must(t, err)
		text, err := jwt.FormatUserConfig(sign(jwt.NewUserClaims(id), account), seed)
		must(t, err)
		return writeFile(t, string(text))
	}
	operator, operatorID := newKey(nkeys.CreateOperator)
	_, systemID := newKey(nkeys.CreateAccount)
	account, accountID := newKey(nkeys.CreateAccount)
	claims := jwt.NewAccountClaims(accountID)
	claims.Limits.JetStreamLimits = jwt.JetStreamLimits{DiskStorage: -1, MemoryStorage: -1, Streams: -1, Consumer: -1}
	config := fmt.Sprintf("operator: %q\nsystem_account: %s\nresolver: MEMORY\nresolver_preload: {%[2]s: %q, %s: %q}",
		sign(jwt.NewOperatorClaims(operatorID), operator), systemID, sign(jwt.NewAccountClaims(systemID), operator),
		accountID, sign(claims, operator))
	to := startNATS(t, config, nats.UserCredentials(credentials(account))).withStream(jetstream.StreamConfig{})
	b.wantBooks(to, b.wantWork(to, "credentials", "--credentials-file", credentials(account)))
	stranger, _ := newKey(nkeys.CreateAccount)
	b.wantRefusal(to, "refused the login", "--credentials-file", credentials(stranger))
	b.wantRefusal(to, "expected a user's .creds file", "--credentials-file", writeFile(t, password))
}

// testNATSTooLarge has the stream refuse a message in the middle of a batch. The smaller messages
// after it must not pass it.
func testNATSTooLarge(b *bank) {
	large, err := b.client.Credit(b.t.Context(), "alice", 1, client.WithReference(strings.Repeat("<", 64)))
	must(b.t, err)
	must(b.t, b.load(1, 20))
	to := startNATS(b.t, "").withStream(jetstream.StreamConfig{})
	b.wantWork(to, "sizes")
	size := len(to.read()[large.GetSequence()-1].body)

	to = startNATS(b.t, "").withStream(jetstream.StreamConfig{MaxMsgSize: int32(size)})
	sink, name := b.startSink(to, "too-large")
	sink.WantExit(1, fmt.Sprintf("entry %d has %d bytes", large.GetSequence(), size), "max_msg_size")
	if at, _ := b.position(name); at != large.GetSequence()-1 || len(to.read()) != int(at) {
		b.t.Fatalf("entry %d was refused; the position is %d, and the stream has %d messages", large.GetSequence(), at, len(to.read()))
	}
	b.wantBooks(to, b.wantWork(to.withStream(jetstream.StreamConfig{}), "too-large"))
}
