package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	jsonLines = "application/x-ndjson"
	events    = "text/event-stream"
	// slowest is how long a caller may take to receive one part of the feed.
	slowest = time.Minute
)

func feed(path, name, summary string) route {
	request, filter := (&ballastv1.WatchRequest{}).ProtoReflect().Descriptor(), (&ballastv1.WatchFilter{}).ProtoReflect().Descriptor()
	return route{
		method: http.MethodGet, path: path, name: name, summary: summary, streams: true, request: request,
		input:  append(fieldsOf(request, "filter"), fieldsOf(filter)...),
		answer: (&ballastv1.WatchResponse{}).ProtoReflect().Descriptor(), serve: (*call).feed,
	}
}

// feed sends parts of the feed until the caller disconnects. Each part contains the position after
// which it ends.
func (c *call) feed() (any, error) {
	options, err := c.watchOptions()
	if err != nil {
		return nil, err
	}
	form := jsonLines
	if wantsEvents(c.r) {
		form = events
	}
	conn := http.NewResponseController(c.w)
	// The request was read, and the answer takes longer.
	if err := conn.SetReadDeadline(time.Time{}); err != nil {
		return nil, err
	}
	// The library would try for ever, but this member may be the one that is cut off. The caller
	// must get the chance to ask another.
	ctx, giveUp := context.WithCancel(c.r.Context())
	defer giveUp()
	late := time.AfterFunc(answerTime, giveUp)
	defer late.Stop()
	why := &client.StatusError{Message: "no member has answered"}
	begun := false
	options = append(options, client.OnInterruption(func(err error) {
		if said, is := errors.AsType[*client.StatusError](err); is {
			why = said
			if isFull := !begun && said.Code == codes.ResourceExhausted; isFull || said.Reason == ballastv1.Reason_REASON_NOT_LEADER {
				giveUp()
			}
		}
	}))
	for part, err := range c.client.Watch(ctx, options...) {
		switch {
		case err != nil && !begun && ctx.Err() != nil:
			return nil, noFeed(why)
		case err != nil && !begun:
			return nil, err
		case err != nil:
			// The caller sees that the feed was interrupted, and resumes.
			panic(http.ErrAbortHandler)
		case !begun:
			late.Stop()
			c.w.Header().Set("Content-Type", form)
			c.w.Header().Set("Cache-Control", "no-store")
			c.w.Header().Set("X-Accel-Buffering", "no") // nginx would hold the feed back in its buffer
			begun = true
		}
		if c.r.Method == http.MethodHead { // the caller will use the connection for its next request
			return nil, nil
		}
		line, err := c.renderPart(ctx, part)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		if form == events {
			line = fmt.Appendf(nil, "id: %d-%d\ndata: %s\n", part.GetSequence(), part.GetLink(), line)
		}
		if err := conn.SetWriteDeadline(time.Now().Add(slowest)); err != nil {
			return nil, err
		}
		if _, err := c.w.Write(append(line, '\n')); err != nil {
			break
		}
		if err := conn.Flush(); err != nil {
			break
		}
	}
	return nil, nil
}

// renderPart returns a part of the feed as JSON. Entries wait for the watches' turn, because
// rendering is most of what a watcher costs.
func (c *call) renderPart(ctx context.Context, part *ballastv1.WatchResponse) ([]byte, error) {
	if len(part.GetEntries()) > 0 {
		release, err := c.config.WatchTurns.Take(ctx, c.token)
		if err != nil {
			return nil, err
		}
		defer release()
	}
	return json.Marshal(render(part.ProtoReflect()))
}

// noFeed returns the error of a feed that could not begin in time.
func noFeed(why *client.StatusError) error {
	if why.Code == codes.ResourceExhausted {
		return why
	}
	detail := "The feed cannot begin. Ask another member, or repeat the request after a pause. The last reason was: " + why.Message
	return &problem{http.StatusServiceUnavailable, "unavailable", detail, nil}
}

func wantsEvents(r *http.Request) bool { return strings.Contains(r.Header.Get("Accept"), events) }

// writeAsEmptyStream sends a temporary problem as the only comment of a stream of events. An
// EventSource reconnects after a stream has ended, but never after an error status.
func (p *problem) writeAsEmptyStream(w http.ResponseWriter) {
	w.Header().Set("Content-Type", events)
	w.Header().Set("Cache-Control", "no-store")
	_, _ = fmt.Fprintf(w, ": %q\n\n", p.detail) // the caller may have left
}

// watchOptions reads which entries the caller wants. A browser that reconnects sends the id of the
// last event it received.
func (c *call) watchOptions() ([]client.WatchOption, error) {
	request, filter := &ballastv1.WatchRequest{}, &ballastv1.WatchFilter{}
	var r reader
	if err := c.readQuery(&r, all(request.ProtoReflect(), "filter"), all(filter.ProtoReflect())); err != nil {
		return nil, err
	}
	if err := c.addNamedCodes(filter, r.codeNames); err != nil {
		return nil, err
	}
	at := client.Position{Sequence: request.GetAfterSequence(), Link: request.GetAfterLink()}
	last := c.r.Header.Get("Last-Event-ID")
	if last != "" {
		if _, err := fmt.Sscanf(last, "%d-%d", &at.Sequence, &at.Link); err != nil {
			return nil, invalid("Last-Event-ID", "expected the id of an event, found %.80q", last)
		}
	}
	options := []client.WatchOption{client.From(at)}
	if request.GetFromNow() && last == "" {
		if at.Sequence > 0 {
			return nil, invalid("from_now", "send either from_now or after_sequence, not both")
		}
		options = append(options, client.FromNow())
	}
	if request.GetHeartbeat() != 0 {
		options = append(options, client.WithHeartbeat(time.Duration(request.GetHeartbeat())))
	}
	if filter.GetLedger() != "" || len(filter.GetAccounts())+len(filter.GetKinds())+len(filter.GetCodes()) > 0 {
		options = append(options, client.WithFilter(filter))
	}
	return options, nil
}
