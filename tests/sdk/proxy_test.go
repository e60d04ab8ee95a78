package sdk

import (
	"bufio"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// fault decides what a caller gets of an answer that a member has given.
type fault func(w http.ResponseWriter, from *http.Response)

func passOn(w http.ResponseWriter, from *http.Response) { passOnUpTo(w, from, 1<<30) }

// passOnUpTo closes the connection if the answer is longer than limit bytes.
func passOnUpTo(w http.ResponseWriter, from *http.Response, limit int64) {
	for _, name := range []string{"Content-Type", "Idempotent-Replayed"} {
		w.Header()[name] = from.Header[name]
	}
	w.WriteHeader(from.StatusCode)
	if n, _ := io.CopyN(flushing{w}, from.Body, limit); n == limit { // either side may have left
		panic(http.ErrAbortHandler)
	}
}

func dropAnswer(http.ResponseWriter, *http.Response) { panic(http.ErrAbortHandler) }

func cutAnswer(w http.ResponseWriter, from *http.Response) { passOnUpTo(w, from, 40) }

// passOnSomeLines cuts the feed in the middle of its tenth line.
func passOnSomeLines(w http.ResponseWriter, from *http.Response) {
	w.Header().Set("Content-Type", from.Header.Get("Content-Type"))
	w.WriteHeader(from.StatusCode)
	lines := bufio.NewReader(from.Body)
	for n := 1; ; n++ {
		line, err := lines.ReadBytes('\n')
		if n == 10 {
			line = line[:len(line)/2]
		}
		if _, left := (flushing{w}).Write(line); n == 10 || err != nil || left != nil {
			return
		}
	}
}

// sayUnavailable answers as a load balancer does. From Ballast, this status means "not done".
func sayUnavailable(w http.ResponseWriter, _ *http.Response) {
	http.Error(w, "upstream reset", http.StatusServiceUnavailable)
}

// inTurn applies one fault after the other, again and again.
func inTurn(faults ...fault) fault {
	var turn atomic.Int64
	return func(w http.ResponseWriter, from *http.Response) { faults[int(turn.Add(1)-1)%len(faults)](w, from) }
}

type flushing struct{ http.ResponseWriter }

func (f flushing) Write(p []byte) (int, error) {
	defer f.ResponseWriter.(http.Flusher).Flush()
	return f.ResponseWriter.Write(p)
}

// proxy returns the URL of a proxy that passes every request on to the member.
func (b *bank) proxy(t *testing.T, member *testcluster.Member, f fault) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		forward := r.Clone(r.Context())
		forward.URL.Scheme, forward.URL.Host, forward.Host, forward.RequestURI = "https", member.HTTPAddress, "", ""
		forward.Header.Del("Accept-Encoding")
		response, err := b.transport.RoundTrip(forward)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		defer response.Body.Close()
		if r.Header.Get("Ballast-Probe") != "" { // a library sends probes whenever the machine is busy
			passOn(w, response)
			return
		}
		f(w, response)
	}))
	t.Cleanup(server.Close)
	return server.URL
}
