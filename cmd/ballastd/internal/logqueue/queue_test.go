package logqueue

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stalled takes nothing until resume is closed.
type stalled struct {
	resume chan struct{}
	text   strings.Builder
}

func (s *stalled) Write(line []byte) (int, error) {
	<-s.resume
	return s.text.Write(line)
}

func TestAStalledOutputLosesTheNewestLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &stalled{resume: make(chan struct{})}
		q := New(out)
		q.OnGap(func(lines uint64) { fmt.Fprintln(q, "dropped", lines) })
		var all strings.Builder
		for i := range maxBytes/1024 + 7 {
			fmt.Fprintf(io.MultiWriter(q, &all), "%1023d\n", i)
		}
		began := time.Now()
		q.Flush()
		if q.Dropped() != 7 || time.Since(began) != flushTime {
			t.Errorf("%d lines were dropped, and Flush took %v", q.Dropped(), time.Since(began))
		}
		close(out.resume)
		q.Flush()
		fmt.Fprintln(q, "later")
		q.Flush()
		if rest := strings.TrimPrefix(out.text.String(), all.String()[:maxBytes]); rest != "dropped 7\nlater\n" {
			t.Errorf("after the lines that had room: %.100q", rest)
		}
	})
}
