// Package console shows a cluster in a browser: the customers, the books, and the members.
// It stores nothing. It sends each request with the user's own credentials, so the members decide
// what that user may see and do. docs/guides/console.md is the user's guide.
package console

import (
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
	accountsPath = Path + "accounts.csv"
	booksPath    = Path + "books"
	workbookPath = Path + "books.xlsx"
	roundedPath  = Path + "journal-rounded.csv"
	journalPath  = Path + "journal.csv"
	clusterPath  = Path + "cluster"
)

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
	// Login is the company's login. It is nil if people sign in only by links.
	Login Login
	// EndSession revokes a token if it is that of a session. It is nil without TLS.
	EndSession func(ctx context.Context, token string) error
	// Member is this member's name, and Links has the links that it has made.
	Member string
	Links  *Links
	// TakeLink calls Links.Take at another member.
	TakeLink func(ctx context.Context, member, code string) (token string, err error)
	// Clock returns the time of day, for pages and for the expiry of links.
	Clock func() time.Time
	// Members returns the cluster's members as far as this member knows them. May be nil.
	Members func() []*ballastv1.Member
	// Certificate returns what the member at a client address presents. It is nil without TLS.
	Certificate func(ctx context.Context, address string) (*ballastv1.Certificate, error)
	// ExpiringTokens returns the tokens that expire soon. A session may not list tokens, but any
	// reader of all ledgers may know these, as from the metrics. May be nil.
	ExpiringTokens func() []*ballastv1.Token
}

type console struct {
	Config
	certificates certificates
}

//go:embed pages
var pages embed.FS

//go:embed files
var files embed.FS

// templates has a template for each page, including the frame around it.
var templates = func() map[string]*template.Template {
	frame := template.Must(template.New("frame.html").Funcs(words).ParseFS(pages, "pages/frame.html", "pages/chart.html"))
	all := map[string]*template.Template{}
	for _, name := range []string{"accounts", "customer", "search", "action", "books", "cluster", "notice"} {
		all[name] = template.Must(template.Must(frame.Clone()).ParseFS(pages, "pages/"+name+".html"))
	}
	return all
}()

// New returns the handler for everything below Path. The server must refuse POST requests from
// other origins, as that of httpapi does.
func New(cfg Config) http.Handler {
	c := &console{Config: cfg, certificates: certificates{known: map[string]seen{}}}
	mux := http.NewServeMux()
	for pattern, handler := range c.routes() {
		mux.HandleFunc(pattern, handler)
	}
	return guarded(mux)
}

// routes returns the handlers by their patterns.
func (c *console) routes() map[string]http.HandlerFunc {
	routes := map[string]http.HandlerFunc{
		"GET " + customerPath + "{$}":  c.firstPage,
		"GET " + accountsPath:          c.serve(asReport((*pageRequest).accountsFile)),
		"GET " + booksPath:             c.serve(asReport((*pageRequest).books)),
		"GET " + journalPath:           c.serve(asReport((*pageRequest).journal)),
		"GET " + roundedPath:           c.serve(asReport((*pageRequest).roundedJournal)),
		"GET " + workbookPath:          c.serve(asReport((*pageRequest).workbook)),
		"GET " + clusterPath:           c.serve((*pageRequest).cluster),
		"POST " + Path + "links":       c.makeLink,
		"GET " + Path + "enter":        c.enter,
		"POST " + Path + "leave":       c.leave,
		"GET " + Path + "files/{name}": serveFile,
		Path:                           c.noSuchPage,
	}
	for _, a := range actions {
		routes["GET "+Path+a.Name] = c.serve(a.serve)
		routes["POST "+Path+a.Name] = c.serve(a.serve)
	}
	if c.Login != nil {
		routes["GET "+loginPath] = c.loginStep(c.beginLogin)
		routes["GET "+callbackPath] = c.loginStep(c.finishLogin)
	}
	return routes
}

func (c *console) firstPage(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("top") != "" {
		c.serve(asReport((*pageRequest).spenders))(w, r)
	} else {
		c.serve((*pageRequest).search)(w, r)
	}
}

func serveFile(w http.ResponseWriter, r *http.Request) {
	// A new version has a new address.
	w.Header().Set("Cache-Control", "max-age=31536000, immutable")
	http.StripPrefix(Path, http.FileServerFS(files)).ServeHTTP(w, r)
}

func (c *console) noSuchPage(w http.ResponseWriter, _ *http.Request) {
	c.notice(w, http.StatusNotFound, notice{Title: "There is no such page", Text: "Search for an account above, or choose a page."})
}

// policy lets a page load from and connect to this member only, and forbids other sites to frame
// it.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self' data:; connect-src 'self'; form-action 'self'; " +
	"frame-ancestors 'none'; base-uri 'none'"

// maxFormBytes limits the body of a request.
const maxFormBytes = 16 << 10

func guarded(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Cache-Control", "no-store")
		// With no-referrer, browsers would hide the origin of our own forms.
		h.Set("Referrer-Policy", "same-origin")
		r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
		next.ServeHTTP(w, r)
	})
}
