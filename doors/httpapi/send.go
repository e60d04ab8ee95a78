package httpapi

import (
	"net/http"
	"time"

	"github.com/ballastdb/ballast/doors/callers"
	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/internal/overload"
)

// pieceBytes is how much of an answer is written at a time. A longer answer is large.
const pieceBytes = 64 << 10

// places bound the answers that wait in memory for their callers to read them, and the batches that
// are decoded at once.
type places struct {
	// large has a place for each large answer to a read. Most are a page of a list.
	large *fair.Pool
	// usage has a place for each read of usage, which may be a hundred times as large as a page.
	usage *fair.Pool
	// batches has the turns of batches, before they are decoded.
	batches *overload.Decoding
}

func newPlaces() *places {
	return &places{
		large:   fair.New(fair.Limits{Size: 256, Reserve: 256, Share: 8}),
		usage:   fair.New(fair.Limits{Size: 4, Reserve: 4, Share: 1}),
		batches: overload.NewDecoding(),
	}
}

// send writes an answer in pieces, so it never needs memory for all of its JSON. If it returns an
// error, it has written nothing.
func (c *call) send(answer any) (refused error) {
	var release func()
	e := encoder{out: jsonWriter{c.w}, beforePiece: func() error {
		if release == nil && c.route.method == http.MethodGet { // a change was made, and must be answered
			var ok bool
			if release, ok = c.places.large.TryTake(c.token, 1); !ok {
				refused = callers.ErrFull
				return refused
			}
		}
		return http.NewResponseController(c.w).SetWriteDeadline(time.Now().Add(requestTime))
	}}
	defer func() {
		if release != nil {
			release()
		}
	}()
	e.line(answer)
	return refused
}

// jsonWriter sets the content type only when it writes, so that a panic before that can still be
// answered: see panics.Recorder.Handler.
type jsonWriter struct{ to http.ResponseWriter }

// Write implements io.Writer.
func (w jsonWriter) Write(b []byte) (int, error) {
	w.to.Header().Set("Content-Type", "application/json")
	return w.to.Write(b)
}
