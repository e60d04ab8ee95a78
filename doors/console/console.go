// Package console shows a cluster in a browser: a customer's account, the books, and the members.
// It only reads and stores nothing. It sends each request with the reader's own credentials, so the
// members decide what that reader may see. docs/guides/console.md is the user's guide.
package console

import (
	"bytes"
	"context"
	"embed"
	"html/template"
	"net/http"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Path is the common prefix of all pages.
const Path = "/console/"

// The pages that a reader can open.
const (
	customerPath = Path
	booksPath    = Path + "books"
	clusterPath  = Path + "cluster"
)

// answerTime limits how long a page may take to get its data.
const answerTime = 10 * time.Second

// Config configures the console.
type Config struct {
	// Client returns the client of the caller with this token. Call done to release it. The token
	// is empty without TLS, and all callers are the same.
	Client func(token string) (c *client.Client, done func(), err error)
	// Caller returns the token of a request, or why it is refused. It is nil without TLS: there is
	// no sign-in.
	Caller func(*http.Request) (token string, refused error)
	// Describe returns the name of a token, and whether its role may change anything. The name is
	// empty if this member does not know the token. Describe is nil without TLS.
	Describe func(token string) (name string, writes bool)
	// Clock returns the current time, which decides when links expire.
	Clock func() time.Time
	// Certificate returns what the member at a client address presents. It is nil without TLS.
	Certificate func(ctx context.Context, address string) (*ballastv1.Certificate, error)
}

type console struct {
	Config
	links        links
	certificates certificates
	counting     chan struct{} // holds one token: a member counts for one reader at a time
}

//go:embed pages
var pages embed.FS

//go:embed files
var files embed.FS

// templates has a template for each page, including the frame around it.
var templates = func() map[string]*template.Template {
	frame := template.Must(template.New("frame.html").Funcs(words).ParseFS(pages, "pages/frame.html"))
	all := map[string]*template.Template{}
	for _, name := range []string{"customer", "books", "cluster", "notice"} {
		all[name] = template.Must(template.Must(frame.Clone()).ParseFS(pages, "pages/"+name+".html"))
	}
	return all
}()

// New returns the handler for everything below Path.
func New(cfg Config) http.Handler {
	c := &console{
		Config: cfg, links: links{clock: cfg.Clock, open: map[string]link{}}, certificates: certificates{known: map[string]seen{}},
		counting: make(chan struct{}, 1),
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+customerPath+"{$}", c.page("customer", "Customer", (*pageRequest).customer))
	mux.HandleFunc("GET "+booksPath, c.page("books", "Books", (*pageRequest).books))
	mux.HandleFunc("GET "+clusterPath, c.page("cluster", "Cluster", (*pageRequest).cluster))
	mux.HandleFunc("POST "+Path+"links", c.makeLink)
	mux.HandleFunc("GET "+Path+"enter", c.enter)
	mux.HandleFunc("POST "+Path+"leave", c.leave)
	kept := http.StripPrefix(Path, http.FileServerFS(files))
	mux.HandleFunc("GET "+Path+"files/{name}", func(w http.ResponseWriter, r *http.Request) {
		// A new version has a new address.
		w.Header().Set("Cache-Control", "max-age=31536000, immutable")
		kept.ServeHTTP(w, r)
	})
	mux.HandleFunc(Path, func(w http.ResponseWriter, _ *http.Request) {
		c.notice(w, http.StatusNotFound, notice{Title: "There is no such page", Text: "Search for an account above, or choose a page."})
	})
	return guarded(mux)
}

// policy lets a page load from and connect to this member only, and forbids other sites to frame
// it.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self' data:; connect-src 'self'; form-action 'self'; " +
	"frame-ancestors 'none'; base-uri 'none'"

func guarded(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Cache-Control", "no-store")
		h.Set("Referrer-Policy", "no-referrer")
		next.ServeHTTP(w, r)
	})
}

// pageRequest is one request for a page.
type pageRequest struct {
	*console
	ctx    context.Context
	r      *http.Request
	client *client.Client
	query  string
	state  *ballastv1.ReadState // from the newest answer
	index  uint64               // the highest log index that any answer showed
	// now is the present. If the cluster has a test clock, it is that clock's time.
	now       time.Time
	testClock bool
}

// clockTimeout limits the question about a test clock, so that pages still come if no member
// answers.
const clockTimeout = time.Second

func (v *pageRequest) readClock() {
	ctx, cancel := context.WithTimeout(v.ctx, clockTimeout)
	defer cancel()
	if v.now, v.testClock, _ = v.client.Clock(ctx, client.Stale()); !v.testClock {
		v.now = time.Now()
	}
}

// read lets any member answer from its own state, so that the console costs callers little.
func (v *pageRequest) read() []client.ReadOption {
	return []client.ReadOption{client.Stale(), client.OnState(func(s *ballastv1.ReadState) {
		v.state, v.index = s, max(v.index, s.GetIndex())
	})}
}

// view is the data of the frame around a page.
type view struct {
	Title, Page, Query string
	// SignsIn means that there is a session, which the reader can end.
	SignsIn bool
	State   *ballastv1.ReadState
	// Now is the present in Unix nanoseconds. TestClock means that it is the time of a test clock.
	Now       int64
	TestClock bool
	Body      any
}

// page returns a handler that shows what look finds, with the caller's credentials.
func (c *console) page(name, title string, look func(*pageRequest) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		token, refused := c.token(r)
		if refused != "" {
			c.signIn(w, r, refused)
			return
		}
		asks, done, err := c.Client(token)
		if err != nil {
			c.failed(w, r, err)
			return
		}
		defer done()
		limit, leave, err := c.enterCount(w, r)
		if err != nil {
			c.failed(w, r, err)
			return
		}
		defer leave()
		ctx, cancel := context.WithTimeout(r.Context(), limit)
		defer cancel()
		v := &pageRequest{console: c, ctx: ctx, r: r, client: asks}
		v.readClock()
		body, err := look(v)
		if err != nil {
			c.failed(w, r, err)
			return
		}
		write(w, http.StatusOK, name, &view{
			Title: title, Page: name, Query: v.query, SignsIn: c.Caller != nil, State: v.state,
			Now: v.now.UnixNano(), TestClock: v.testClock, Body: body,
		})
	}
}

// write sends a page once it is complete.
func write(w http.ResponseWriter, status int, name string, v *view) {
	var page bytes.Buffer
	if err := templates[name].ExecuteTemplate(&page, "frame.html", v); err != nil {
		http.Error(w, "This page could not be made: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(page.Bytes()) // the reader may have left
}
