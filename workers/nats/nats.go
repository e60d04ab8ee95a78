// Package nats connects a sink to a stream of NATS JetStream.
package nats

import (
	"cmp"
	"context"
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
	// wrongLastID is the server's code for a message whose predecessor is not the stream's last.
	wrongLastID jetstream.ErrorCode = 10070
)

// Config says where messages go.
type Config struct {
	// URL has the servers, separated by commas.
	URL string
	// Subject is the start of each subject. The kind of the entry follows, and nothing else of it,
	// so no caller's text can change a subject.
	Subject string
	// CredentialsFile has a user's JWT and seed.
	CredentialsFile string
	Security        broker.Security
}

var subjectPrefix = regexp.MustCompile(`^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$`)

// maxSubject limits Config.Subject, in bytes.
const maxSubject = 200

// PlainHosts returns the hosts in a list of servers whose URL does not ask for TLS. No error
// repeats a URL, because it may have a password.
func PlainHosts(servers string) (hosts []string, err error) {
	for server := range strings.SplitSeq(servers, ",") {
		switch u, err := url.Parse(server); {
		case err != nil || u.Hostname() == "" || u.Scheme != "nats" && u.Scheme != "tls":
			return nil, errors.New("expected a URL such as tls://nats.example:4222 or nats://localhost:4222, or several separated by commas")
		case u.User != nil:
			return nil, errors.New("it has a user name or password, which every user of this machine can read: use --user and --password-file")
		case u.Scheme == "nats":
			hosts = append(hosts, u.Hostname())
		}
	}
	return hosts, nil
}

// Check returns an error if the configuration cannot work. It reads no file.
func (c *Config) Check() error {
	hosts, err := PlainHosts(c.URL)
	switch {
	case err != nil:
		return fmt.Errorf("--url: %w", err)
	case !subjectPrefix.MatchString(c.Subject) || len(c.Subject) > maxSubject:
		return fmt.Errorf("--subject %q: expected up to %d letters, digits, hyphens and underscores, with dots between words",
			c.Subject, maxSubject)
	case c.CredentialsFile != "" && c.Security.User != "":
		return errors.New("give --credentials-file or --user, not both")
	}
	return c.Security.Check(hosts...)
}

// Dial implements broker.Dial.
func (c *Config) Dial(ctx context.Context) (broker.Connection, error) {
	options, err := c.login()
	if err != nil {
		return nil, err
	}
	broken, fail := context.WithCancelCause(context.Background())
	// The client must not reconnect by itself: it would send from the middle of a batch.
	options = append(options, nats.Name("ballast"), nats.NoReconnect(), nats.Timeout(serverTimeout), nats.FlusherTimeout(serverTimeout),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { fail(err) }),
		nats.ClosedHandler(func(server *nats.Conn) { fail(cmp.Or(server.LastError(), nats.ErrConnectionClosed)) }))
	server, err := nats.Connect(c.URL, options...)
	if err != nil {
		return nil, cmp.Or(c.refusal(err), broker.ExplainDial(err))
	}
	open := &connection{config: c, server: server, broken: broken}
	if err := open.findStream(ctx); err != nil {
		server.Close()
		return nil, cmp.Or(c.refusal(err), err)
	}
	return open, nil
}

func (c *Config) login() (options []nats.Option, err error) {
	secure, password, err := c.Security.Load()
	if err != nil {
		return nil, err
	}
	if secure != nil {
		options = append(options, nats.Secure(secure))
	}
	if c.Security.User != "" {
		options = append(options, nats.UserInfo(c.Security.User, password))
	}
	if c.CredentialsFile != "" {
		text, err := broker.ReadSecret("--credentials-file", c.CredentialsFile)
		if err != nil {
			return nil, err
		}
		if _, err := nkeys.ParseDecoratedUserNKey(text); err != nil {
			return nil, broker.Refusef("--credentials-file: expected a user's .creds file: %w", err)
		}
		options = append(options, nats.UserCredentialBytes(text))
	}
	return options, nil
}

// refusal says what to do about an error that needs a person. For other errors it returns nil.
func (c *Config) refusal(err error) error {
	is := func(targets ...error) bool {
		return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
	}
	switch {
	case is(nats.ErrAuthorization, nats.ErrAuthExpired, nats.ErrAuthRevoked, nats.ErrAccountAuthExpired):
		return broker.Refusef("the broker refused the login: check --credentials-file, or --user and --password-file: %w", err)
	case is(nats.ErrPermissionViolation):
		return broker.Refusef("the broker denies access: give this user the permission: %w", err)
	case is(nats.ErrSecureConnWanted):
		return broker.Refusef("the broker does not use TLS at this address: %w", err)
	case is(nats.ErrNoResponders, jetstream.ErrJetStreamNotEnabled, jetstream.ErrJetStreamNotEnabledForAccount):
		return broker.Refusef("JetStream does not answer: enable it for the server and for this account: %w", err)
	case is(jetstream.ErrStreamNotFound):
		return broker.Refusef("no stream takes the subjects %s.*: create one, or correct --subject", c.Subject)
	}
	return nil
}

type connection struct {
	config *Config
	server *nats.Conn
	js     jetstream.JetStream
	stream string
	// broken ends when the connection is lost, or when the server reports an error outside a reply.
	broken context.Context
}

// findStream finds the stream for the subjects, and checks that its acknowledgements are durable.
func (c *connection) findStream(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	defer context.AfterFunc(c.broken, cancel)()
	var stream jetstream.Stream
	if c.js, err = jetstream.New(c.server); err != nil {
		return err
	}
	if c.stream, err = c.js.StreamNameBySubject(ctx, c.config.Subject+".*"); err == nil {
		stream, err = c.js.Stream(ctx, c.stream)
	}
	if err != nil {
		return fmt.Errorf("the stream for %s.* cannot be looked up: %w", c.config.Subject, cmp.Or(context.Cause(c.broken), err))
	}
	if settings := stream.CachedInfo().Config; settings.Storage != jetstream.FileStorage || settings.NoAck {
		return broker.Refusef("the stream %s could lose entries: create it with file storage and with acknowledgements", c.stream)
	}
	return nil
}

// Publish implements broker.Connection. Each message names the one before it, so if the stream
// refuses or misses one, it also refuses the rest of the batch.
func (c *connection) Publish(ctx context.Context, batch []broker.Message) (int, error) {
	var answers []jetstream.PubAckFuture
	var unsent error
	for i, m := range batch {
		header := nats.Header{jetstream.MsgIDHeader: {m.ID}, jetstream.ExpectedStreamHeader: {c.stream}}
		if i > 0 {
			header[jetstream.ExpectedLastMsgIDHeader] = []string{batch[i-1].ID}
		}
		answer, err := c.js.PublishMsgAsync(&nats.Msg{Subject: c.subject(m), Header: header, Data: m.Body}, jetstream.WithRetryAttempts(0))
		if err != nil {
			unsent = err
			break
		}
		answers = append(answers, answer)
	}
	for i, answer := range answers {
		if err := c.await(ctx, answer); err != nil {
			return i, c.explain(err, batch[i])
		}
	}
	if unsent != nil {
		return len(answers), c.explain(unsent, batch[len(answers)])
	}
	return len(batch), nil
}

func (c *connection) subject(m broker.Message) string { return c.config.Subject + "." + m.Kind }

func (c *connection) await(ctx context.Context, answer jetstream.PubAckFuture) error {
	select {
	case ack := <-answer.Ok():
		if ack.Sequence == 0 { // some servers of 2.10 answer so for a repeat whose first copy they may never store
			return errors.New("it knows the id, but has not stored the message")
		}
		return nil
	case err := <-answer.Err():
		return err
	case <-c.broken.Done():
		return context.Cause(c.broken)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// explain describes why a message was not acknowledged.
func (c *connection) explain(err error, m broker.Message) error {
	var code jetstream.ErrorCode
	if refused, is := errors.AsType[*jetstream.APIError](err); is {
		code = refused.ErrorCode
	}
	switch {
	case errors.Is(err, nats.ErrMaxPayload):
		return fmt.Errorf("%w for the server: raise its max_payload, and start the sink again", broker.ErrTooLarge)
	case code == jetstream.JSErrCodeStreamMessageExceedsMaximum:
		return fmt.Errorf("%w for the stream %s: raise its max_msg_size, and start the sink again", broker.ErrTooLarge, c.stream)
	case code == wrongLastID:
		return fmt.Errorf("another publisher has written to the stream %s: give this sink a stream of its own", c.stream)
	case errors.Is(err, jetstream.ErrNoStreamResponse):
		return fmt.Errorf("no stream answers for the subject %s: check that %s takes it and has a leader", c.subject(m), c.stream)
	}
	return cmp.Or(c.config.refusal(err), fmt.Errorf("the stream %s did not accept a message: %w", c.stream, err))
}

// Close implements broker.Connection.
func (c *connection) Close() { c.server.Close() }
