package redis

import (
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/callfailures"
)

// lateAnswer is the time from which a client may have stopped waiting for an answer.
const lateAnswer = 25 * time.Millisecond

// failed counts a command that has failed on its way in. token may be empty.
func (c *session) failed(cause callfailures.Cause, token string) {
	if report := c.server.config.Failed; report != nil {
		report(c.conn, cause, token)
	}
}

// countDenial counts an answer with which the cluster has refused the connection's token, or has
// shed the command.
func (c *session) countDenial(r reply) {
	switch {
	case r.kind != errorReply || c.caller == nil:
	case strings.HasPrefix(r.text, "NOPERM "):
		c.failed(callfailures.Denied, c.token)
	case strings.HasPrefix(r.text, "NOAUTH "):
		c.failed(callfailures.TokenRefused, c.token)
	case r.isShed:
		c.failed(callfailures.Overloaded, c.token)
	}
}

// lookForClient counts a client that has closed its connection before a late answer is sent. The
// protocol has no other sign of a timeout. If more commands have arrived, it reads them into p.
func (c *session) lookForClient(p []byte) (n int) {
	if len(c.out) == 0 || c.subscribed.Load() || time.Since(c.turnBegan) < lateAnswer {
		return 0
	}
	n, err := c.busy.ReadArrived(c.conn, p) // the next read repeats an error
	if n == 0 && err != nil {
		c.failed(callfailures.Deadline, c.token)
		if c.caller != nil {
			c.caller.Timeout.Left(c.turnBegan)
		}
	}
	return n
}
