package httpapi

import (
	"net/http"

	"github.com/ballastdb/ballast/internal/callfailures"
)

// causeOfStatus has the statuses of requests that failed on their way in.
var causeOfStatus = map[int]callfailures.Cause{
	http.StatusBadRequest:            callfailures.BadRequest,
	http.StatusRequestEntityTooLarge: callfailures.BadRequest,
	http.StatusUnauthorized:          callfailures.TokenRefused,
	http.StatusForbidden:             callfailures.Denied,
}

// count counts a request that has ended with a problem, unless the problem is the cluster's answer.
func (c *Config) count(r *http.Request, route *route, p *problem) {
	cause, counts := causeOfStatus[p.status]
	switch {
	case p.status == http.StatusUnauthorized && r.Header.Get("Authorization") == "":
		c.failed(r, callfailures.NoCredentials)
	case r.Context().Err() != nil && !route.streams && !counts: // a stream ends when its caller leaves
		c.failed(r, callfailures.Deadline)
	case counts:
		c.failed(r, cause)
	}
}

func (c *Config) failed(r *http.Request, cause callfailures.Cause) {
	if c.Failed != nil {
		c.Failed(r, cause)
	}
}
