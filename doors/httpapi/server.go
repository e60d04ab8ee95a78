// Package httpapi serves HTTP with JSON, for programs that do not use gRPC. It only translates. A
// request becomes a call of the client library, which finds the leader, and the result becomes a
// status and a JSON object. The package has no rules about money or access: each request is sent
// with its caller's credentials, and the member that handles it decides.
//
// Names and types come from the wire messages by reflection, and their meaning from opinfo, both
// for the handlers and for the OpenAPI description. routes.go lists all requests.
// docs/guides/http.md is the user's guide.
package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/callers"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/internal/overload"
	"github.com/ballastdb/ballast/internal/panics"
)

// Limits of a connection and of a request.
const (
	headerTime     = 10 * time.Second
	requestTime    = 30 * time.Second // to send the whole request, and to receive each piece of its answer
	answerTime     = 10 * time.Second // to find the answer
	maxHeaderBytes = 16 << 10
)

// Config configures a Server.
type Config struct {
	// Connect makes the client for the caller with this token. The token is empty without TLS, and
	// all callers are the same.
	Connect func(token string) (*client.Client, error)
	// Caller returns the token of a request, or why it is refused. It is nil without TLS.
	Caller func(*http.Request) (token string, refused error)
	// Scales spares a change the call that asks the leader for its scale. May be nil.
	Scales callers.Scales
	// SilentMembers returns how many members do not answer this member. May be nil.
	SilentMembers func() int
	Members       Members
	// WatchTurns is the pool in which the member's watches take turns. nil: the door has its own.
	WatchTurns *fair.Pool
	// Failed is called for each request that fails on its way in. May be nil.
	Failed func(*http.Request, callfailures.Cause)
	// IdleTimeout is how long a connection without a request stays open. 0 means 30 s.
	IdleTimeout time.Duration
	// Home is the path to which a browser at / is sent. It may be empty.
	Home   string
	Logger hclog.Logger
	// Panics records the panics of requests, also of the handlers from Handle.
	Panics *panics.Recorder
}

// Server serves one address.
type Server struct {
	config  Config
	mux     *http.ServeMux
	http    *http.Server
	callers *callers.Callers
	places  *places
}

// New makes a server. It answers nothing before Serve.
func New(cfg Config) *Server {
	if cfg.WatchTurns == nil {
		cfg.WatchTurns = fair.New(fair.Limits{Size: 1})
	}
	s := &Server{config: cfg, callers: callers.New(cfg.Connect), places: newPlaces()}
	mux := http.NewServeMux()
	s.mux = mux
	for _, r := range routes() {
		mux.HandleFunc(r.method+" "+r.path, func(w http.ResponseWriter, request *http.Request) { s.answer(w, request, &r) })
	}
	mux.HandleFunc("GET "+descriptionPath, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(Description())
	})
	mux.HandleFunc("/", s.unrouted)
	guarded := guardBrowsers(cfg.Caller == nil, checkPin(cfg.Members.Pin, keepIDs(mux)))
	s.http = &http.Server{
		Handler:           connlimit.Handler(cfg.Panics.Handler(requestWork, guarded, s.answerPanic)),
		ReadHeaderTimeout: headerTime, ReadTimeout: requestTime, WriteTimeout: requestTime, IdleTimeout: cfg.IdleTimeout,
		MaxHeaderBytes: maxHeaderBytes, ErrorLog: cfg.Logger.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	return s
}

// Handle adds another handler for a pattern of paths. Call it before Serve.
func (s *Server) Handle(pattern string, handler http.Handler) { s.mux.Handle(pattern, handler) }

// Client returns the client of the caller with this token. Call done after the request was
// answered.
func (s *Server) Client(token string) (c *client.Client, done func(), err error) {
	is, err := s.callers.Enter(token)
	if err != nil {
		return nil, nil, err
	}
	return is.Client, func() { s.callers.Leave(is) }, nil
}

// Serve answers the connections of a listener until Close.
func (s *Server) Serve(on net.Listener) error {
	if err := s.http.Serve(on); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Close waits for running requests until ctx ends, then aborts them.
func (s *Server) Close(ctx context.Context) error {
	err := s.http.Shutdown(ctx)
	if err != nil { // the feed lasts until its caller disconnects
		err = s.http.Close()
	}
	return errors.Join(err, s.callers.Close())
}

// answer answers one request.
func (s *Server) answer(w http.ResponseWriter, r *http.Request, route *route) {
	if err := s.serve(w, r, route); err != nil {
		p := answerTo(err)
		s.config.Logger.Debug("a request failed", "path", route.path, "status", p.status, "code", p.code)
		if callers.IsShed(err) {
			s.config.failed(r, callfailures.Overloaded)
		} else {
			s.config.count(r, route, p)
		}
		if route.streams && wantsEvents(r) && p.isTemporary() {
			p.writeAsEmptyStream(w)
			return
		}
		p.write(w)
	}
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request, route *route) error {
	token := ""
	if s.config.Caller != nil {
		var refused error
		if token, refused = s.config.Caller(r); refused != nil {
			w.Header().Set("WWW-Authenticate", "Bearer")
			return &problem{http.StatusUnauthorized, "unauthenticated", refused.Error(), nil}
		}
	}
	s.nameMembers(w, r)
	r, err := withIDFromQuery(r, route)
	if err != nil {
		return err
	}
	if route.method == http.MethodPost {
		if err := cmp.Or(checkQuery(r, route), checkDryRunHeaders(r.Header)); err != nil {
			return err
		}
	}
	is, err := s.callers.Enter(token)
	if err != nil {
		return err
	}
	defer s.callers.Leave(is)
	if !route.streams {
		limit := answerTime
		if route.slow {
			limit = reportTime
		}
		ctx, cancel := context.WithTimeout(overload.ForDoor(r.Context(), &is.Timeout), limit)
		defer cancel()
		defer func(began time.Time) {
			if route.method == http.MethodPost && errors.Is(ctx.Err(), context.Canceled) {
				is.Timeout.Left(began)
			}
		}(time.Now())
		r = r.WithContext(ctx)
	}
	c := &call{w: w, r: r, route: route, config: &s.config, places: s.places, token: token, client: is.Client}
	answer, err := c.serve()
	if err != nil || answer == nil {
		return err
	}
	if errors.Is(r.Context().Err(), context.Canceled) {
		s.config.failed(r, callfailures.Deadline)
	}
	c.answerProbe()
	return c.send(answer)
}
