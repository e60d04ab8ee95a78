package panics_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/panics"
)

func writeToNilMap() error {
	var m map[int]int
	m[0]++ //nolint:staticcheck // the bug
	return nil
}

func leakValue() error { panic("a label's value") }

func TestEachPlaceIsLoggedOnceAMinuteWithoutValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		r := panics.NewRecorder(hclog.New(&hclog.LoggerOptions{Output: &log}), nil)
		for range 90 {
			first, second := r.Do("a read", writeToNilMap), r.Do("a read", leakValue)
			if !strings.Contains(first.Error(), "writeToNilMap (panics_test.go:") || !strings.Contains(first.Error(), "nil map") ||
				!strings.Contains(second.Error(), "leakValue (panics_test.go:") {
				t.Fatal(first, second)
			}
			time.Sleep(time.Second)
		}
		if n := strings.Count(log.String(), panics.Message); n != 4 || r.Summary().Count != 180 || strings.Contains(log.String(), "label's") {
			t.Errorf("%d stacks for %d panics:\n%s", n, r.Summary().Count, &log)
		}
	})
}

func TestAFatalPanicPassesThroughAGroup(t *testing.T) {
	var fatal error
	r := panics.NewRecorder(hclog.NewNullLogger(), func(err error) { fatal = err })
	_ = r.Do("a call", func() error {
		var group panics.Group
		group.Run(func() { _ = leakValue() })
		group.Go(func() {
			defer panics.KeepFatal()
			_ = writeToNilMap()
		})
		group.Wait()
		return nil
	})
	if fatal == nil || !strings.Contains(fatal.Error(), "writeToNilMap") {
		t.Errorf("the member ends with %v", fatal)
	}
}

func TestAnAnswerThatHasBegunIsBrokenOff(t *testing.T) {
	r := panics.NewRecorder(hclog.NewNullLogger(), nil)
	server := httptest.NewTestServer(t, r.Handler("a request", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/csv")
		_, _ = w.Write(make([]byte, 1<<16))
		_ = leakValue()
	}), http.NotFound))
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://example.com", nil)
	answer, err := server.Client().Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if _, err := io.ReadAll(answer.Body); !errors.Is(err, io.ErrUnexpectedEOF) || r.Summary().Count != 1 {
		t.Errorf("the answer ends with %v, after %d panics", err, r.Summary().Count)
	}
}

// Members in tests and in the simulator have no Recorder.
func TestWithoutARecorderAPanicEndsTheProcess(t *testing.T) {
	if os.Getenv("PANICS_TEST_CHILD") != "" {
		defer func() { _ = recover() }() // as net/http does
		_ = (*panics.Recorder)(nil).Do("a read", writeToNilMap)
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "PANICS_TEST_CHILD=1")
	if out, err := child.CombinedOutput(); err == nil || !bytes.Contains(out, []byte("writeToNilMap")) {
		t.Errorf("%v:\n%s", err, out)
	}
}
