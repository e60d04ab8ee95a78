package console

import (
	"bytes"
	"context"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

// pageRequest is one request for a page.
type pageRequest struct {
	*console
	session
	calendar
	ctx    context.Context
	w      http.ResponseWriter
	r      *http.Request
	client *client.Client
	// fresh means that the page must show everything that was acknowledged before.
	fresh bool
	query string
	state *ballastv1.ReadState // see noteState
	// standby has the page's ledgers that are on standby.
	standby []string
	// omitted has the parts that the page lacks, each with the reason.
	omitted map[string]string
	assets  map[string]string // by ledger
}

// serve returns a handler that calls answer with the user's credentials, and explains its error.
func (c *console) serve(answer func(*pageRequest) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		user, refused := c.session(r)
		if refused != "" {
			c.signIn(w, r, refused)
			return
		}
		v := &pageRequest{console: c, session: user, ctx: r.Context(), w: w, r: r, omitted: map[string]string{}, assets: map[string]string{}}
		if query, _ := url.QueryUnescape(r.URL.RawQuery); !utf8.ValidString(query) {
			v.badAddress("it has a character that is not UTF-8")
			return
		}
		asks, done, err := c.Client(user.token)
		if err != nil {
			v.failed(err)
			return
		}
		defer done()
		v.client = asks
		defer v.allow(answerTime)()
		v.readCalendar()
		if err := answer(v); err != nil {
			v.failed(err)
		}
	}
}

// read lets any member answer from its own state, so that the console costs callers little.
func (v *pageRequest) read(more ...client.ReadOption) []client.ReadOption {
	options := append([]client.ReadOption{client.OnState(v.noteState)}, more...)
	if v.fresh {
		return options
	}
	return append(options, client.Stale())
}

// noteState keeps the state of the newest answer, unless an earlier one may be old. Several members
// may have answered for one page.
func (v *pageRequest) noteState(s *ballastv1.ReadState) {
	if !isOld(v.state) {
		v.state = s
	}
}

// omit makes the page say that a part could not be read, unless err is nil. Use it for every error
// that does not fail the whole page.
func (v *pageRequest) omit(part string, err error) {
	if err != nil {
		v.omitted[part] = strings.TrimSuffix(why(v.causeOf(err)), ".")
	}
}

// assetOf returns what a ledger counts, such as EUR. It is empty if the ledger cannot be read.
func (v *pageRequest) assetOf(ledger string) string {
	if _, asked := v.assets[ledger]; !asked {
		found, err := v.client.Ledger(v.ctx, ledger, client.Stale())
		v.omit("The ledger's asset", err)
		v.assets[ledger] = found.GetAsset()
	}
	return v.assets[ledger]
}

// address returns a path with a query of names and values. It leaves out empty values.
func address(path string, fields ...string) string {
	query := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		if fields[i+1] != "" {
			query.Set(fields[i], fields[i+1])
		}
	}
	return (&url.URL{Path: path, RawQuery: query.Encode()}).String()
}

// view is the data of the frame around a page.
type view struct {
	session
	calendar
	Title, Page, Query string
	Standby            string
	State              *ballastv1.ReadState
	Omitted            map[string]string
	Body               any
}

// render sends the page of a template.
func (v *pageRequest) render(status int, name, title string, body any) error {
	write(v.w, status, name, &view{
		session: v.session, calendar: v.calendar, Title: inert(title), Page: name, Query: v.query, State: v.state, Body: body,
		Omitted: v.omitted, Standby: report.StandbyWarning(v.standby),
	})
	return nil
}

// write sends a page once it is complete.
func write(w http.ResponseWriter, status int, name string, v *view) {
	var page bytes.Buffer
	if err := templates[name].ExecuteTemplate(&page, "frame.html", v); err != nil {
		panic(err) // only a bug causes it, and the template has recovered that bug's own panic
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(page.Bytes()) // the user may have left
}
