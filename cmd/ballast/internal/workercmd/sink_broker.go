package workercmd

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/outbound"
	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/broker"
	"github.com/ballastdb/ballast/workers/kafka"
	"github.com/ballastdb/ballast/workers/nats"
)

const brokersPage = "docs/guides/feed.md"

const sinkBrokerHelp = `Each entry is one message, with the body and the id of its webhook. No entry is lost, and entries arrive in order.
The cluster keeps the position under --name, so you can start the same command on any machine. A second sink stands by.
If the broker is down, the sink waits. ` + brokersPage + ` says when a consumer can see a message twice.`

func newSinkKafkaCommand(a *cli.App) *cobra.Command {
	var config kafka.Config
	cmd := &cobra.Command{
		Use:     "kafka --name NAME --brokers HOST:PORT",
		Short:   "Publish entries to a Kafka topic",
		Long:    "Publish entries to partition 0 of a Kafka topic that exists. " + sinkBrokerHelp,
		Example: "  ballast sink kafka --name events --brokers localhost:9092 --topic ballast",
	}
	flags := cmd.Flags()
	flags.StringVar(&config.Brokers, "brokers", "", "the brokers' `addresses`, separated by commas")
	flags.StringVar(&config.Topic, "topic", "ballast", "`name` of the topic")
	flags.StringVar(&config.SASL, "sasl", "", "log in with this `mechanism`: plain, scram-sha-256 or scram-sha-512")
	flags.StringVar(&config.Compression, "compression", "none", "compress with this `codec`: gzip, snappy, lz4 or zstd")
	cli.MarkRare(flags, brokersPage, "compression")
	target := func() workers.Route {
		return workers.Route{Addresses: strings.Split(config.Brokers, ","), Place: config.Topic}
	}
	return brokerCommand(a, cmd, workerkind.Kafka, &config.Security, target, config.Check, config.Dial)
}

func newSinkNATSCommand(a *cli.App) *cobra.Command {
	var config nats.Config
	cmd := &cobra.Command{
		Use:     "nats --name NAME --url URL",
		Short:   "Publish entries to a stream of NATS JetStream",
		Long:    "Publish entries to a stream of NATS JetStream that exists, with subjects such as ballast.debit. " + sinkBrokerHelp,
		Example: "  ballast sink nats --name events --url nats://localhost:4222 --subject ballast",
	}
	flags := cmd.Flags()
	flags.StringVar(&config.URL, "url", "", "the servers' `URLs`, separated by commas")
	flags.StringVar(&config.Subject, "subject", "ballast", "`prefix` of the subjects; the kind of the entry follows")
	flags.StringVar(&config.CredentialsFile, "credentials-file", "", "log in with this .creds `file`")
	flags.StringVar(&config.NKeyFile, "nkey-file", "", "log in with the nkey seed in this `file`")
	flags.StringVar(&config.TokenFile, "token-file", "", "log in to NATS with the token in this `file`")
	flags.StringVar(&config.Domain, "domain", "", "`name` of the stream's JetStream domain")
	flags.IntVar(&config.InFlight, "in-flight", 1, "`number` of messages sent at once; above 1, a failure can reorder them")
	cli.MarkRare(flags, brokersPage, "nkey-file", "token-file", "domain", "in-flight")
	target := func() workers.Route {
		return workers.Route{Addresses: strings.Split(config.URL, ","), Place: config.Domain + " " + config.Subject}
	}
	return brokerCommand(a, cmd, workerkind.NATS, &config.Security, target, config.Check, config.Dial)
}

// brokerCommand completes a command that publishes to a broker.
func brokerCommand(
	a *cli.App, cmd *cobra.Command, kind string, s *broker.Security, target func() workers.Route, check func() error, dial broker.Dial,
) *cobra.Command {
	sink := eventFlags{kind: kind, defaultKinds: []string{"all"}}
	cmd.Args = cli.Args()
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := sink.parse(a, cmd.Flags(), target(), nil); err != nil {
			return err
		}
		roots, err := outbound.Roots(a.Getenv)
		if err = cmp.Or(check(), err); err != nil {
			return cli.Usagef("%v", err)
		}
		s.Roots = roots
		return a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
			return sink.run(ctx, a, c, func(ctx context.Context, feed workers.Feed) error {
				return cli.OperatorError(broker.Run(ctx, feed, sink.config, dial))
			})
		})(cmd, args)
	}
	flags := cmd.Flags()
	sink.addFlags(flags)
	flags.BoolVar(&s.TLS, "tls", false, "connect to the broker with TLS")
	flags.StringVar(&s.CA, "broker-ca", "", "CA certificate that signed the broker's certificate, a `file`; implies --tls")
	flags.StringVar(&s.Certificate, "broker-cert", "", "your certificate for the broker, a `file`; implies --tls")
	flags.StringVar(&s.Key, "broker-key", "", "its private key, a `file`")
	flags.BoolVar(&s.AllowPlaintext, "allow-plaintext", false, "allow a connection without TLS to another machine")
	flags.StringVar(&s.User, "user", "", "log in to the broker with this `name`")
	flags.StringVar(&s.PasswordFile, "password-file", "", "`file` with the password of --user")
	cli.MarkRare(flags, brokersPage, "broker-ca", "broker-cert", "broker-key", "allow-plaintext", "lease")
	return cmd
}
