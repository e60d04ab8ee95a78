package pgsink

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
)

func TestSightTells(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var sight StatusHandler
	c := configOf("", "books")
	sight.Watch(&c)
	ended := make(chan error, 1)
	go func() { ended <- sight.Serve(listener) }()
	get := func(path string) string {
		answer, err := http.Get("http://" + listener.Addr().String() + path)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	c.Failed(errors.New("no route"))
	if text := get("/status"); !strings.Contains(text, `"waiting":true,"last_error":"no route"`) ||
		!strings.Contains(text, `"schema":"books"`) {
		t.Error(text)
	}
	c.Progress(5, 12)
	for _, want := range []string{"ballast_sink_behind_entries 7\n", "ballast_sink_waiting 0\n", "ballast_sink_position 5\n"} {
		if text := get("/metrics"); !strings.Contains(text, want) {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	page, err := os.ReadFile("../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(get("/metrics")) {
		if name, is := strings.CutPrefix(line, "# TYPE "); is && !strings.Contains(string(page), "`"+strings.Fields(name)[0]+"`") {
			t.Errorf("docs/reference/metrics.md lacks %s", name)
		}
	}
	http.DefaultClient.CloseIdleConnections()
	_ = listener.Close()
	if err := <-ended; !errors.Is(err, net.ErrClosed) {
		t.Error(err)
	}
}
