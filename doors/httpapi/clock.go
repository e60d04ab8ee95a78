package httpapi

import (
	"errors"
	"net/http"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// advanceRoute returns the route that moves a test clock. Its Idempotency-Key is the request's id.
func advanceRoute(path, name, summary string) route {
	r := read(path, "ClockService.AdvanceClock", name, summary).posted().servedBy((*call).advanceClock)
	r.changes, r.input = true, fieldsOf(r.request, "id")
	return r
}

func (c *call) advanceClock() (any, error) {
	request := &ballastv1.AdvanceClockRequest{}
	if err := c.readRequest(request); err != nil {
		return nil, err
	}
	if err := c.readHeaders(); err != nil {
		return nil, err
	}
	if err := c.chooseKey(); err != nil {
		return nil, err
	}
	request.Id = c.key
	c.w.Header().Set(keyHeader, c.key)
	answer, err := c.client.SubmitAdvance(c.r.Context(), request)
	_, unknown := errors.AsType[*client.UnknownOutcomeError](err)
	switch {
	case errors.Is(err, client.ErrNoTestClock):
		return nil, &problem{
			http.StatusConflict, "no_test_clock", "This cluster follows real time. Create one for tests with ballast dev --clock TIME.", nil,
		}
	case unknown:
		return nil, &problem{
			http.StatusGatewayTimeout, "outcome_unknown",
			"The clock may have moved. Repeat the request with the same Idempotency-Key: it moves the clock once.", nil,
		}
	case err != nil:
		return nil, err
	case answer.GetReplayed():
		c.w.Header().Set(replayedHeader, "true")
	}
	return c.writer().message(answer.ProtoReflect(), nil), nil
}
