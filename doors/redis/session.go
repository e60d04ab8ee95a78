package redis

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/doors/callers"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/overload"
)

// Limits of a connection.
const (
	// commandTime is how long a command may take to arrive, a caller to read its answer, and a new
	// connection to authenticate.
	commandTime = 30 * time.Second
	// maxPending is how many commands of a pipeline are answered together.
	maxPending = 1000
	// maxReadAhead is how many more bytes are read while commands are pending.
	maxReadAhead = 128 << 10
	readBuffer   = 8 << 10
	// minFullRecord is less than the smallest record into which TLS libraries split a long write.
	// After a shorter read, a look for more records is not worth its system call.
	minFullRecord = 1 << 10
	// writeBuffer is how many bytes of answers are collected before they are sent.
	writeBuffer = 64 << 10
)

var errStopping = errors.New("this member stops")

// session is one connection.
type session struct {
	server *Server
	conn   net.Conn
	reader reader
	id     int64
	// accepted never changes, but RESET renews opened.
	accepted, opened time.Time
	// inCommand means that a part of a command has arrived. commandDeadline is the deadline for the
	// rest, if it has to be waited for.
	inCommand       bool
	commandDeadline time.Time
	// turnBegan is when the time for the next answer began: when its command arrived, or when the
	// answers before it were sent. readAhead counts the bytes that were read since then.
	turnBegan time.Time
	readAhead int
	// turnStopped means that a command of this turn was shed or has timed out.
	turnStopped bool
	// lastRead is when the newest bytes were read. filledBuffer means that no more bytes or
	// commands would fit into the turn.
	lastRead     time.Time
	filledBuffer bool
	// stopped is set from a turn that was stopped to the end of its pipeline.
	stopped *stoppedPipeline
	// busy keeps a full port from closing the connection, except while it waits for bytes.
	busy *connlimit.Conn
	// calls is the context of the commands of this turn, or nil until one needs it.
	calls       context.Context
	cancelCalls context.CancelFunc
	moveTurn    knownTurn

	caller  *callers.Caller // nil: not authenticated
	token   string          // of the caller
	resp3   bool            // version 3 of the protocol
	name    string          // chosen by the client
	closing bool
	// subscribed means that the client listens for Sentinel's news. The server reads it to wake the
	// connection.
	subscribed atomic.Bool
	subscriber subscriber

	pending  []step // in order, not answered yet
	out      []byte
	writeErr error // the error that ended writing

	queue   *queue            // between MULTI and EXEC
	watched map[string]uint64 // versions by account, of WATCH
}

func newSession(s *Server, conn net.Conn) *session {
	c := &session{server: s, conn: conn, id: s.lastID.Add(1), accepted: time.Now(), opened: time.Now()}
	c.reader = reader{in: bufio.NewReaderSize(c, readBuffer), limit: maxBytesBeforeAuth}
	return c
}

// serve answers commands until the connection ends.
func (c *session) serve() error {
	defer c.endCalls()
	if c.server.config.Check == nil {
		if err := c.setCaller(""); err != nil {
			c.write(explain(err))
			return c.flush()
		}
	}
	for !c.closing {
		c.inCommand, c.commandDeadline = false, time.Time{}
		if _, err := c.reader.in.Peek(1); err != nil {
			return err
		}
		c.inCommand = true
		args, err := c.reader.next()
		var wrong protocolError
		switch {
		case errors.Is(err, errTooLarge):
			c.failed(callfailures.BadRequest, c.token)
			c.answer(failure("ERR The command has more than %d arguments or %d bytes. Nothing was done.", maxArguments, c.reader.limit))
		case errors.As(err, &wrong):
			c.failed(callfailures.BadRequest, c.token)
			c.answer(failure("ERR Protocol error: %v", wrong))
			c.closing = true
		case err != nil:
			return err
		case len(args) > 0:
			c.dispatch(args[0], args[1:])
		}
		if len(c.pending) >= maxPending {
			c.filledBuffer = true
			c.runPending()
		}
	}
	c.runPending()
	return c.flush()
}

// Read fills the buffer of the connection's reader, and notes whether the client may have sent
// more.
func (c *session) Read(p []byte) (int, error) {
	n, err := c.readCommands(p)
	if err == nil && n >= minFullRecord {
		n += c.readRecords(p[n:])
	}
	c.lastRead = time.Now()
	c.filledBuffer = n == len(p) || c.readAhead >= maxReadAhead
	return n, err
}

// readRecords reads what has already arrived. One read of a TLS connection returns only one record,
// so it would leave room in the buffer although the pipeline continues.
func (c *session) readRecords(p []byte) (total int) {
	for total < len(p) {
		n, _ := c.busy.ReadArrived(c.conn, p[total:]) // the next read repeats an error
		if n == 0 {
			break
		}
		total += n
	}
	c.readAhead += total
	return total
}

// readCommands returns more of the next command. Commands that have already arrived join the
// pending ones, so that they share a call. Before readCommands waits, it answers all of them.
func (c *session) readCommands(p []byte) (int, error) {
	if len(c.pending) > 0 && c.calls == nil && c.readAhead < maxReadAhead {
		if n, _ := c.busy.ReadArrived(c.conn, p); n > 0 { // the next read repeats an error
			c.readAhead += n
			return n, nil
		}
	}
	c.runPending()
	c.stopUnfinishedPipeline()
	if n := c.readStoppedPipeline(p); n > 0 {
		c.beginTurn()
		return n, nil
	}
	if n := c.lookForClient(p); n > 0 {
		if err := cmp.Or(c.flush(), c.reasonToEnd()); err != nil {
			return 0, err
		}
		c.beginTurn()
		return n, nil
	}
	for {
		if c.subscribed.Load() {
			c.publishNews()
		}
		if err := c.flush(); err != nil {
			return 0, err
		}
		deadline := c.readDeadline()
		if err := c.conn.SetReadDeadline(deadline); err != nil {
			return 0, err
		}
		// Checked after the deadline is set, which would otherwise undo a call of wake.
		if err := c.reasonToEnd(); err != nil {
			return 0, err
		}
		c.endCalls()
		c.busy.End()
		c.busy = nil
		n, err := c.conn.Read(p)
		c.beginTurn()
		woken := n == 0 && errors.Is(err, os.ErrDeadlineExceeded) && (deadline.IsZero() || c.turnBegan.Before(deadline))
		if !woken {
			c.busy = connlimit.Begin(c.conn.LocalAddr())
			return n, err
		}
	}
}

// reasonToEnd returns why the connection takes no further commands, or nil.
func (c *session) reasonToEnd() error {
	if c.server.serving.Err() != nil {
		return errStopping
	}
	if c.mustMove() {
		return errNoLeader
	}
	return nil
}

// beginTurn gives the next commands the whole time for their answers.
func (c *session) beginTurn() {
	c.endCalls()
	c.turnBegan, c.readAhead, c.turnStopped = time.Now(), 0, false
}

// readDeadline returns until when the next bytes must arrive. It is zero between commands, because
// clients keep idle connections.
func (c *session) readDeadline() time.Time {
	if c.caller == nil {
		return c.opened.Add(commandTime)
	}
	if c.inCommand && c.commandDeadline.IsZero() {
		c.commandDeadline = time.Now().Add(commandTime)
	}
	return c.commandDeadline
}

// wake interrupts a connection that waits for a command. Any goroutine may call it.
func (c *session) wake() {
	_ = c.conn.SetReadDeadline(time.Now()) // it fails only if the connection has ended
}

// setCaller makes the caller with this token the connection's caller.
func (c *session) setCaller(token string) error {
	is, err := c.server.callers.Enter(token)
	if err != nil {
		return err
	}
	if c.caller != nil {
		c.server.callers.Leave(c.caller)
	}
	c.caller, c.reader.limit = is, maxBytes
	c.token = token
	return nil
}

// dispatch does a command, or adds it to the pending ones.
func (c *session) dispatch(name string, args []string) {
	name = strings.ToUpper(name)
	command, known := commands[name]
	if sub, has := "", len(args) > 0; has && !known { // for example CONFIG SET
		sub = name + " " + strings.ToUpper(args[0])
		if command, known = commands[sub]; known {
			name, args = sub, args[1:]
		}
	}
	switch {
	case c.caller == nil && !command.beforeAuth:
		if command.plan != nil { // health checks and libraries try other commands before AUTH
			c.failed(callfailures.NoCredentials, "")
		}
		c.answer(failure("NOAUTH Authentication required: AUTH TOKEN. ballast token create makes one."))
	case !known:
		c.reject(unknownCommand(name))
	case len(args) < command.minArgs || command.maxArgs >= 0 && len(args) > command.maxArgs:
		c.reject(failure("ERR wrong number of arguments for '%s': expected %s", strings.ToLower(name), command.usage))
	case command.plan != nil:
		var planned step
		err := c.contain(func() (err error) { planned, err = command.plan(c, args); return err })
		c.add(planned, err)
	case c.queue != nil && !command.inMulti:
		c.reject(failure("ERR %s cannot be used between MULTI and EXEC", name))
	default:
		c.runPending() // it may change the meaning of later commands
		c.write(c.doContained(name, func() reply { return command.do(c, args) }))
	}
}

// reject answers a command that is not done. As in Redis, it also makes the transaction fail.
func (c *session) reject(r reply) {
	if c.queue != nil {
		c.queue.rejected = true
	}
	c.answer(r)
}

// answer adds an answer after those of the pending commands.
func (c *session) answer(r reply) { c.pending = append(c.pending, step{answer: &r}) }

// add adds a planned command.
func (c *session) add(s step, err error) {
	if err == nil && c.queue == nil && s.changes() {
		err = c.assignIDs([]step{s})
	}
	switch {
	case err != nil:
		c.reject(explain(err))
	case c.queue != nil && len(c.queue.steps) == maxPending:
		c.reject(failure("ERR A transaction has at most %d commands. Nothing was done.", maxPending))
	case c.queue != nil:
		c.queue.steps = append(c.queue.steps, s)
		c.answer(status("QUEUED"))
	default:
		c.pending = append(c.pending, s)
	}
}

// callContext limits the calls for which a client waits. A command that needs several calls has
// this time for all of them.
func (c *session) callContext() context.Context {
	if c.turnStopped || c.stopped != nil {
		return c.stoppedContext()
	}
	if c.calls == nil {
		ctx := c.server.calls
		if c.caller != nil {
			ctx = overload.ForDoor(ctx, &c.caller.Timeout)
		}
		c.calls, c.cancelCalls = context.WithDeadline(ctx, c.turnBegan.Add(c.server.config.AnswerTime))
	}
	return c.calls
}

// endCalls releases the context of the commands that were answered.
func (c *session) endCalls() {
	if c.calls != nil {
		c.cancelCalls()
		c.calls = nil
	}
}

// write adds an answer to the output. The newest answer always waits for a flush.
func (c *session) write(r reply) {
	c.stopTurnAfter(r)
	c.countDenial(r)
	if len(c.out) >= writeBuffer {
		_ = c.flush() // the error is stored, and the next flush returns it
	}
	if c.writeErr == nil {
		c.out = r.append(c.out, c.resp3)
	}
}

// flush sends the answers. A caller that does not read them delays only itself.
func (c *session) flush() error {
	if c.writeErr != nil || len(c.out) == 0 {
		return c.writeErr
	}
	if c.writeErr = c.conn.SetWriteDeadline(time.Now().Add(commandTime)); c.writeErr == nil {
		_, c.writeErr = c.conn.Write(c.out)
	}
	if cap(c.out) > writeBuffer {
		c.out = nil
	}
	c.out = c.out[:0]
	return c.writeErr
}
