package brokers

import (
	"crypto/tls"
	"fmt"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

func TestSectionsTrustTheirOwnAuthorities(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	pair, kafkaCA, _ := certificate(t)
	topic, _ := kafkaInProcess(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{pair}}))
	_, natsCA, key := certificate(t)
	stream := startNATS(t, fmt.Sprintf("tls {cert_file: %q, key_file: %q}", natsCA, key), nats.RootCAs(natsCA))
	stream.withStream(jetstream.StreamConfig{})
	file := writeFile(t, fmt.Sprintf(`
		kafka = {target = %q, flags = "--tls --after 0", env.SSL_CERT_FILE = %q}
		nats = {target = "tls://%s", flags = "--after 0", env.SSL_CERT_FILE = %q}`, topic.address(), kafkaCA, stream.address(), natsCA))
	b.start("workers", "run", file, "--state", t.TempDir())
	b.awaitSaved("kafka/kafka")
	b.awaitSaved("nats/nats")
}
