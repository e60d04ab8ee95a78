// Package nats connects a sink to a stream of NATS JetStream.
package nats

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nkeys"

	"github.com/ballastdb/ballast/workers/broker"
)

const (
	// serverTimeout limits connecting to one server, each write to it, and each question about the
	// stream.
	serverTimeout = 5 * time.Second
	// ackTimeout limits the wait for one acknowledgement. A stream that changes its leader drops
	// messages without an answer.
	ackTimeout = 2 * time.Second
	// idInProcess is the server's code for a duplicate of a message that it has not stored.
	idInProcess jetstream.ErrorCode = 10158
)

// Config says where messages go.
type Config struct {
	// URL has the servers, separated by commas.
	URL string
	// Subject is the start of each subject. The kind of the entry follows, and nothing else of it,
	// so no caller's text can change a subject.
	Subject string
	// InFlight is how many messages may be unacknowledged outside an atomic batch. Only 1 keeps
	// the order through failures.
	InFlight int
	// CredentialsFile has a user's JWT and seed, NKeyFile only a seed, and TokenFile a token.
	CredentialsFile, NKeyFile, TokenFile string
	// Domain is the JetStream domain of the stream. Empty: the domain of the server in URL.
	Domain   string
	Security broker.Security
}

var subjectPrefix = regexp.MustCompile(`^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$`)

// maxSubject limits Config.Subject, in bytes.
const maxSubject = 200

// plainHosts returns the hosts in a list of servers whose URL does not ask for TLS. No error
// repeats a URL, because it may have a password.
func plainHosts(servers string) (hosts []string, err error) {
	for server := range strings.SplitSeq(servers, ",") {
		switch u, err := url.Parse(server); {
		case err != nil || u.Hostname() == "" || u.Scheme != "nats" && u.Scheme != "tls":
			return nil, errors.New("expected a URL such as tls://nats.example:4222 or nats://localhost:4222, or several separated by commas")
		case u.User != nil:
			return nil, errors.New("the URL has a login, which every user of this machine can read: " +
				"use --user and --password-file, or --token-file")
		case u.Scheme == "nats":
			hosts = append(hosts, u.Hostname())
		}
	}
	return hosts, nil
}

// Check returns an error if the configuration cannot work. It reads no file.
func (c *Config) Check() error {
	hosts, err := plainHosts(c.URL)
	logins := []string{c.Security.User, c.CredentialsFile, c.NKeyFile, c.TokenFile}
	switch {
	case err != nil:
		return fmt.Errorf("--url: %w", err)
	case !subjectPrefix.MatchString(c.Subject) || len(c.Subject) > maxSubject:
		return fmt.Errorf("--subject %q: expected up to %d letters, digits, hyphens and underscores, with dots between words",
			c.Subject, maxSubject)
	case c.InFlight < 1 || c.InFlight > broker.MaxBatch:
		return fmt.Errorf("--in-flight: expected a number from 1 to %d", broker.MaxBatch)
	case strings.ContainsAny(c.Domain, ".*> \t\r\n"):
		return fmt.Errorf("--domain %q: expected a name without dots, wildcards and spaces", c.Domain)
	case len(slices.DeleteFunc(logins, func(login string) bool { return login == "" })) > 1:
		return errors.New("give only one of --user, --credentials-file, --nkey-file and --token-file")
	}
	return c.Security.Check(hosts...)
}

// Dial implements broker.Dial.
func (c *Config) Dial() (broker.Connection, error) {
	secure, password, err := c.Security.Load()
	if err != nil {
		return nil, err
	}
	login, err := c.login(password)
	if err != nil {
		return nil, err
	}
	broken, fail := context.WithCancelCause(context.Background())
	lookups, deny := context.WithCancelCause(broken)
	// The client must not reconnect by itself: it would send from the middle of a batch.
	options := []nats.Option{
		login, nats.Name("ballast"), nats.NoReconnect(), nats.Timeout(serverTimeout), nats.FlusherTimeout(serverTimeout),
		nats.ClosedHandler(func(server *nats.Conn) {
			fail(fmt.Errorf("the connection to the server has ended: %w", cmp.Or(server.LastError(), nats.ErrConnectionClosed)))
		}),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
			if errors.Is(err, nats.ErrPermissionViolation) && strings.Contains(err.Error(), `Publish to "$JS.`) {
				deny(err)
			} else {
				fail(err)
			}
		}),
	}
	if secure != nil {
		options = append(options, nats.Secure(secure))
	} else if roots := c.Security.Roots; roots != nil { // the URL or the server may still ask for TLS
		options = append(options, func(o *nats.Options) error {
			o.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
			return nil
		})
	}
	open := &connection{config: c, broken: broken, lookups: lookups, idSuffix: "@" + c.Subject, atomicSize: maxAtomicSize}
	if open.server, err = nats.Connect(c.URL, options...); err != nil {
		return nil, cmp.Or(c.refusal(err), broker.ExplainDial(err))
	}
	if c.Domain == "" {
		open.js, err = jetstream.New(open.server)
	} else {
		open.js, err = jetstream.NewWithDomain(open.server, c.Domain)
	}
	if err != nil {
		open.Close()
		return nil, err
	}
	return open, nil
}

func (c *Config) login(password string) (nats.Option, error) {
	switch {
	case c.TokenFile != "":
		token, err := broker.ReadSecret("--token-file", c.TokenFile)
		return nats.Token(token), err
	case c.NKeyFile != "":
		_, key, err := readSeed("--nkey-file", c.NKeyFile, "a user's seed, which begins with SU")
		if err != nil {
			return nil, err
		}
		public, err := key.PublicKey()
		return nats.Nkey(public, key.Sign), err
	case c.CredentialsFile != "":
		text, _, err := readSeed("--credentials-file", c.CredentialsFile, "a user's .creds file")
		return nats.UserCredentialBytes([]byte(text)), err
	}
	return nats.UserInfo(c.Security.User, password), nil
}

// readSeed returns the text of the file that a flag names, and the user's key in that text.
func readSeed(flag, file, expected string) (text string, key nkeys.KeyPair, err error) {
	if text, err = broker.ReadSecret(flag, file); err != nil {
		return "", nil, err
	}
	if key, err = nkeys.ParseDecoratedUserNKey([]byte(text)); err != nil {
		return "", nil, broker.Refusef("%s: expected %s: %w", flag, expected, err)
	}
	return text, key, nil
}

// refusal says what to do about an error that needs a person. For other errors it returns nil.
func (c *Config) refusal(err error) error {
	is := func(targets ...error) bool {
		return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
	}
	switch {
	case is(nats.ErrAuthorization, nats.ErrAuthExpired, nats.ErrAuthRevoked, nats.ErrAccountAuthExpired):
		return broker.Refusef("the broker refused the login: check --user and --password-file, "+
			"--credentials-file, --nkey-file or --token-file: %w", err)
	case is(nats.ErrPermissionViolation):
		return broker.Refusef("the broker denies access: give this user the missing permission: %w", err)
	case is(nats.ErrSecureConnWanted):
		return broker.Refusef("the broker does not use TLS at this address: %w", err)
	case is(nats.ErrNoResponders, jetstream.ErrJetStreamNotEnabled, jetstream.ErrJetStreamNotEnabledForAccount):
		return broker.Refusef("JetStream does not answer: enable it for the server and for this account, and check --domain: %w", err)
	case is(jetstream.ErrStreamNotFound):
		return broker.Refusef("no stream takes the subjects %s.*: create one, or check --subject and --domain", c.Subject)
	}
	return nil
}

type connection struct {
	config *Config
	server *nats.Conn
	js     jetstream.JetStream
	// stream is empty if this user may not look it up.
	stream string
	// first is the stream's oldest message, or 0 if consumers remove messages.
	first uint64
	// hasGaps means that the stream may also lack messages after first.
	hasGaps bool
	// idSuffix sets this sink's ids apart in a stream that may also take other subjects. The stream
	// would otherwise drop an event as a repeat if another sink has sent that event.
	idSuffix string
	// atomic means that the stream takes atomic batches. atomicSize shrinks to the server's limit.
	atomic     bool
	atomicSize int
	// singles is how many messages of a refused atomic batch are left to be sent without one.
	singles int
	// broken ends when the connection is lost, or when the server reports an error outside a reply.
	// lookups ends with it, or when the server forbids a question about the stream.
	broken, lookups context.Context
}

// Publish implements broker.Connection. No message has a Nats-Expected header, which could keep the
// order of several messages in flight. Replicas and mirrors check those headers again, against
// their own state, and then drop messages that the stream has acknowledged.
func (c *connection) Publish(ctx context.Context, batch []broker.Message, old uint64) (receipt broker.Receipt, err error) {
	if size := min(len(batch), c.atomicSize); c.atomic && c.singles == 0 && size > 1 {
		return c.publishAtomic(ctx, batch[:size])
	}
	receipt, err = c.publishEach(ctx, batch, old)
	c.singles = max(c.singles-receipt.Count, 0)
	return receipt, err
}

// publishEach sends messages that the stream acknowledges one by one.
func (c *connection) publishEach(ctx context.Context, batch []broker.Message, old uint64) (receipt broker.Receipt, err error) {
	var answers []jetstream.PubAckFuture
	for _, m := range batch[:min(len(batch), c.config.InFlight)] {
		answer, err := c.send(m, nats.Header{jetstream.MsgIDHeader: {m.ID + c.idSuffix}})
		if err != nil && len(answers) == 0 {
			return receipt, c.explain(err, m)
		} else if err != nil { // the next batch begins with this message
			break
		}
		answers = append(answers, answer)
	}
	for i, answer := range answers {
		ack, err := c.await(ctx, answer)
		// A stream can remember the id of a message that it never stored or has purged, and would
		// block that id for the whole duplicate window.
		if codeOf(err) == idInProcess || err == nil && ack.Duplicate && c.mayLack(ack.Sequence, old) {
			if answer, err = c.send(batch[i], nats.Header{}); err == nil {
				ack, err = c.await(ctx, answer)
			}
		}
		if err != nil {
			return receipt, c.explain(err, batch[i])
		}
		receipt.Count++
		if !ack.Duplicate {
			receipt.End = max(receipt.End, ack.Sequence) // a message that is sent again comes after later ones
			receipt.Added++
		}
	}
	return receipt, nil
}

// mayLack reports whether a message that the stream calls a duplicate must be sent again. A stream
// with gaps is still believed after a retry, because a consumer may have removed the first copy.
func (c *connection) mayLack(sequence, old uint64) bool {
	return sequence < max(c.first, 1) || c.hasGaps && sequence <= old // 2.10 answers with 0 for idInProcess
}

func (c *connection) send(m broker.Message, header nats.Header) (jetstream.PubAckFuture, error) {
	return c.js.PublishMsgAsync(c.message(m, header), jetstream.WithRetryAttempts(0))
}

func (c *connection) message(m broker.Message, header nats.Header) *nats.Msg {
	header.Set("event-id", m.ID)
	return &nats.Msg{Subject: c.subject(m), Header: header, Data: m.Body}
}

// isForeign reports whether another stream than the inspected one has sent an acknowledgement.
func (c *connection) isForeign(ack *jetstream.PubAck) bool {
	return c.stream != "" && ack.Stream != c.stream || c.config.Domain != "" && ack.Domain != c.config.Domain
}

func unacknowledged(timeout time.Duration) error {
	return fmt.Errorf("no acknowledgement came for %s: check that the stream has a leader and a quorum", timeout)
}

func (c *connection) subject(m broker.Message) string { return c.config.Subject + "." + m.Kind }

func (c *connection) await(ctx context.Context, answer jetstream.PubAckFuture) (*jetstream.PubAck, error) {
	select {
	case ack := <-answer.Ok():
		if c.isForeign(ack) {
			return nil, fmt.Errorf("another stream, %s in the domain %q, takes that subject: let only one stream take %s.*",
				ack.Stream, ack.Domain, c.config.Subject)
		}
		return ack, nil
	case err := <-answer.Err():
		return nil, err
	case <-time.After(ackTimeout):
		return nil, unacknowledged(ackTimeout)
	case <-c.broken.Done():
		return nil, context.Cause(c.broken)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// codeOf returns the code with which the stream has refused a message, or 0.
func codeOf(err error) jetstream.ErrorCode {
	if refused, is := errors.AsType[*jetstream.APIError](err); is {
		return refused.ErrorCode
	}
	return 0
}

// explain describes why a message was not acknowledged.
func (c *connection) explain(err error, m broker.Message) error {
	switch {
	case errors.Is(err, nats.ErrMaxPayload):
		return fmt.Errorf("%w for the server: raise the server's max_payload, and start the sink again", broker.ErrTooLarge)
	case codeOf(err) == jetstream.JSErrCodeStreamMessageExceedsMaximum:
		return fmt.Errorf("%w for %s: raise the stream's max_msg_size, and start the sink again", broker.ErrTooLarge, c.name())
	case errors.Is(err, jetstream.ErrNoStreamResponse):
		return fmt.Errorf("no stream answers for the subject %s: check that %s includes this subject and has a leader", c.subject(m), c.name())
	}
	return cmp.Or(c.config.refusal(err), fmt.Errorf("%s did not accept a message for %s: %w", c.name(), c.subject(m), err))
}

// Close implements broker.Connection.
func (c *connection) Close() { c.server.Close() }
