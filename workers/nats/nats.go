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
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nkeys"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/workers/broker"
)

const (
	// serverTimeout limits connecting to one server, each write to it, and each question about the
	// stream.
	serverTimeout = 5 * time.Second
	// wrongLastID is the server's code for a message whose predecessor is not the stream's last.
	wrongLastID jetstream.ErrorCode = 10070
	// idInProcess is the server's code for errNotStored.
	idInProcess jetstream.ErrorCode = 10158
	// replicationTime is ample time for a stream to store a message on its replicas.
	replicationTime = time.Second
)

var errNotStored = errors.New("the stream reports the message as a duplicate, but has not stored it")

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

// plainHosts returns the hosts in a list of servers whose URL does not ask for TLS. No error
// repeats a URL, because it may have a password.
func plainHosts(servers string) (hosts []string, err error) {
	for server := range strings.SplitSeq(servers, ",") {
		switch u, err := url.Parse(server); {
		case err != nil || u.Hostname() == "" || u.Scheme != "nats" && u.Scheme != "tls":
			return nil, errors.New("expected a URL such as tls://nats.example:4222 or nats://localhost:4222, or several separated by commas")
		case u.User != nil:
			return nil, errors.New("the URL has a user name or password, which every user of this machine can read: use --user and --password-file")
		case u.Scheme == "nats":
			hosts = append(hosts, u.Hostname())
		}
	}
	return hosts, nil
}

// Check returns an error if the configuration cannot work. It reads no file.
func (c *Config) Check() error {
	hosts, err := plainHosts(c.URL)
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
	open := &connection{config: c, server: server, broken: broken, window: 1}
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
		return broker.Refusef("the broker denies access: give this user the missing permission: %w", err)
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
	// idSuffix sets this sink's ids apart in a stream that also takes other subjects. The stream
	// would otherwise drop an event as a repeat if another sink has sent that event.
	idSuffix string
	// renamed counts, by the event's id, how often rename has given a message another id.
	renamed map[string]int
	// window is how many messages may be in flight. It grows while the stream stores them all.
	window int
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
	settings := stream.CachedInfo().Config
	if settings.Storage != jetstream.FileStorage || settings.NoAck || settings.PersistMode == jetstream.AsyncPersistMode {
		return broker.Refusef("the stream %s could lose entries: create it with file storage, acknowledgements and the default persist mode",
			c.stream)
	}
	if subjects := strings.Join(settings.Subjects, " "); subjects != c.config.Subject+".*" && subjects != c.config.Subject+".>" {
		c.idSuffix = "@" + c.config.Subject
	}
	return nil
}

// Publish implements broker.Connection. Each message names the one before it, so if the stream
// refuses or misses one, it also refuses the rest of the batch.
func (c *connection) Publish(ctx context.Context, batch []broker.Message) (acknowledged int, err error) {
	batch = batch[:min(len(batch), c.window)]
	answers, unsent := c.send(batch)
	var blocked []broker.Message
	for i, answer := range answers {
		switch err := c.await(ctx, answer); {
		case err == nil && i == acknowledged:
			acknowledged++
			delete(c.renamed, batch[i].ID)
		case errors.Is(err, errNotStored), codeOf(err) == idInProcess:
			blocked = append(blocked, batch[i])
		case i == acknowledged && codeOf(err) != wrongLastID, err != nil && codeOf(err) == 0: // without a code, it is no refusal
			return acknowledged, c.explain(err, batch[acknowledged])
		}
	}
	if unsent != nil && acknowledged == len(answers) {
		return acknowledged, c.explain(unsent, batch[acknowledged])
	}
	if acknowledged == len(batch) {
		c.window = max(c.window, 2*len(batch))
	} else if len(blocked) == 0 { // another message came between two of the batch
		c.window = max(1, acknowledged)
	}
	return acknowledged, c.rename(ctx, blocked)
}

// send sends messages until one cannot be sent.
func (c *connection) send(batch []broker.Message) (answers []jetstream.PubAckFuture, err error) {
	var previous []string
	for _, m := range batch {
		id := []string{c.messageID(m)}
		header := nats.Header{"event-id": {m.ID}, jetstream.MsgIDHeader: id, jetstream.ExpectedStreamHeader: {c.stream}}
		if previous != nil {
			header[jetstream.ExpectedLastMsgIDHeader] = previous
		}
		answer, err := c.js.PublishMsgAsync(&nats.Msg{Subject: c.subject(m), Header: header, Data: m.Body}, jetstream.WithRetryAttempts(0))
		if err != nil {
			return answers, err
		}
		answers = append(answers, answer)
		previous = id
	}
	return answers, nil
}

// messageID returns the id by which the stream drops repeats. Every process comes to the same id.
func (c *connection) messageID(m broker.Message) string {
	if times := c.renamed[m.ID]; times > 0 {
		return m.ID + c.idSuffix + "/" + strconv.Itoa(times)
	}
	return m.ID + c.idSuffix
}

// rename gives other ids to messages that the stream knows but has not stored. A stream with
// replicas remembers the id of a message that it has refused, and would block that message for the
// whole duplicate window. The first call only waits, because an earlier connection's copies may
// still be on their way to the replicas.
func (c *connection) rename(ctx context.Context, blocked []broker.Message) error {
	if len(blocked) > 0 && c.renamed == nil {
		c.renamed = map[string]int{}
		return wait.For(ctx, replicationTime)
	}
	for _, m := range blocked {
		c.renamed[m.ID]++
	}
	return nil
}

func (c *connection) subject(m broker.Message) string { return c.config.Subject + "." + m.Kind }

func (c *connection) await(ctx context.Context, answer jetstream.PubAckFuture) error {
	select {
	case ack := <-answer.Ok():
		if ack.Sequence == 0 { // some servers of 2.10 answer so for a repeat whose first copy they may never store
			return errNotStored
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
		return fmt.Errorf("%w for the stream %s: raise the stream's max_msg_size, and start the sink again", broker.ErrTooLarge, c.stream)
	case errors.Is(err, jetstream.ErrNoStreamResponse):
		return fmt.Errorf("no stream answers for the subject %s: "+
			"check that the stream %s includes this subject and has a leader", c.subject(m), c.stream)
	}
	return cmp.Or(c.config.refusal(err), fmt.Errorf("the stream %s did not accept a message: %w", c.stream, err))
}

// Close implements broker.Connection.
func (c *connection) Close() { c.server.Close() }
