package metrics

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/pprof"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/access"
)

// This file serves a member's HTTP pages: metrics, liveness, readiness and profiles
// (docs/reference/metrics.md). They use the same operator address as gRPC, so that there is no
// further port to secure. The caller's first bytes show which protocol it uses.

const (
	maxHeaderBytes = 16 << 10
	idleTimeout    = time.Minute
)

// PagesConfig configures the pages.
type PagesConfig struct {
	// Metrics answers a scrape.
	Metrics http.Handler
	// Live and Ready return why the member is not live or not ready, in words, or nothing.
	Live, Ready func() []string
	// Notes returns additional remarks about a ready member. May be nil.
	Notes func() []string
	// Guard checks callers, and Caller identifies them. If Caller is nil, there is no TLS, and
	// every caller has access to all pages.
	Guard  *access.Guard
	Caller func(*tls.ConnectionState) (tlsauth.Identity, error)
	Logger hclog.Logger
	Panics *panics.Recorder
}

// PagesServer returns the HTTP server for the pages. The caller starts it and shuts it down.
func PagesServer(cfg PagesConfig) *http.Server {
	fail := func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, panics.CallerMessage, http.StatusInternalServerError)
	}
	return &http.Server{
		Handler:           connlimit.Handler(cfg.Panics.Handler("a page of the operator address", PagesHandler(cfg), fail)),
		ReadHeaderTimeout: helloTimeout,
		ReadTimeout:       helloTimeout,
		// No WriteTimeout, because a profile takes as long as the caller wants.
		IdleTimeout:    idleTimeout,
		MaxHeaderBytes: maxHeaderBytes,
		ErrorLog:       cfg.Logger.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
}

// PagesHandler returns the handler for all pages.
func PagesHandler(cfg PagesConfig) http.Handler {
	mux := http.NewServeMux()
	for path, page := range map[string]http.Handler{
		access.PageMetrics:                cfg.Metrics,
		access.PageLive:                   answer("live", cfg.Live, nil),
		access.PageReady:                  answer("ready", cfg.Ready, cfg.Notes),
		access.PageProfiles:               http.HandlerFunc(pprof.Index),
		access.PageProfiles + "cmdline":   http.HandlerFunc(pprof.Cmdline),
		access.PageProfiles + "profile":   http.HandlerFunc(pprof.Profile),
		access.PageProfiles + "symbol":    http.HandlerFunc(pprof.Symbol),
		access.PageProfiles + "trace":     http.HandlerFunc(pprof.Trace),
		access.PageProfiles + "goroutine": pprof.Handler("goroutine"),
	} {
		mux.Handle("GET "+path, cfg.guarded(page))
	}
	return mux
}

// guarded serves a page only to callers that are allowed to see it.
func (c PagesConfig) guarded(page http.Handler) http.Handler {
	if c.Caller == nil {
		return page
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, refused := c.Caller(r.TLS)
		if err := c.Guard.CheckPage(r, caller, refused); err != nil {
			code := http.StatusForbidden
			if refused != nil {
				code = http.StatusUnauthorized
				w.Header().Set("Connection", "close") // the next connection may have a better certificate
			}
			http.Error(w, err.Error(), code)
			return
		}
		page.ServeHTTP(w, r)
	})
}

// answer returns 200 with a word and any remarks, or 503 with the reasons, one on each line.
func answer(word string, why, besides func() []string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		if reasons := why(); len(reasons) > 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
			write(w, fmt.Sprintf("not %s\n%s\n", word, strings.Join(reasons, "\n")))
			return
		}
		write(w, word+"\n")
		if besides == nil {
			return
		}
		for _, note := range besides() {
			write(w, note+"\n")
		}
	})
}

// write sends text. It ignores errors, because the caller may have gone.
func write(w io.Writer, text string) { _, _ = io.WriteString(w, text) }
