package httpapi

import (
	"errors"
	"net/http"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/panics"
)

// requestWork names a request for Config.Panics.
const requestWork = "an HTTP request"

// panicReason tells libraries that a retry does not help.
var panicReason = property{"reason", "panic"}

// ofPanic returns the problem of a request that has met a bug, and has changed nothing.
func ofPanic() *problem {
	return &problem{http.StatusInternalServerError, "internal", panics.CallerMessage, object{panicReason}}
}

// answerPanic answers a request whose handler has panicked. A change may have been proposed before.
func (s *Server) answerPanic(w http.ResponseWriter, r *http.Request) {
	p := ofPanic()
	if r.Method == http.MethodPost {
		p.status, p.code = http.StatusGatewayTimeout, "outcome_unknown"
		p.detail = "It may have taken effect, or may still do so: " + p.detail
	}
	p.write(w)
}

// contain runs a step of a request that has operations, so that a panic does not fail the rest of
// its batch. Once the request has its key, the operations may have been proposed.
func (c *call) contain(step func() error) error {
	err := c.config.Panics.Do(requestWork, step)
	switch _, panicked := errors.AsType[*panics.Error](err); {
	case !panicked:
		return err
	case c.key == "" || c.route.isPreview():
		return client.ErrPanic
	}
	return &client.UnknownOutcomeError{IDs: []string{c.key}, Cause: client.ErrPanic}
}

// serve returns the route's answer.
func (c *call) serve() (answer any, err error) {
	if c.route.readOperations == nil {
		return c.route.serve(c)
	}
	err = c.contain(func() (err error) { answer, err = c.route.serve(c); return err })
	return answer, err
}
