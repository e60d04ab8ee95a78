package e2e

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"regexp"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// A member leads, serves and stops in order while its log goes to a pipe that is full, or closed.
func TestTheReaderOfTheLogStopsNothing(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	m := b.cluster.Member(1)
	must(t, m.Stop(b.ctx()))
	must(t, os.Remove(m.LogPath()))
	must(t, unix.Mkfifo(m.LogPath(), 0o600))
	defer os.RemoveAll(m.LogPath()) // a failed test reads the log
	pipe, err := unix.Open(m.LogPath(), unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	must(t, err)
	for err == nil {
		_, err = unix.Write(pipe, []byte{'\n'})
	}
	if !errors.Is(err, unix.EAGAIN) {
		t.Fatal(err)
	}
	must(t, m.Start())
	b.credit(1)
	must(t, m.Stop(b.ctx()))

	must(t, m.Start())
	must(t, unix.Close(pipe))
	b.credit(1)
	counted := regexp.MustCompile(`\nballast_dropped_log_lines_total [1-9]`)
	must(t, testcluster.Until(b.ctx(), "dropped lines are counted", func(context.Context) error {
		answer, err := http.Get("http://" + m.OperatorAddress + "/metrics")
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		page, err := io.ReadAll(answer.Body)
		if err == nil && !counted.Match(page) {
			return errors.New("the metric is 0, or missing")
		}
		return err
	}))
	b.check()
	must(t, m.Stop(b.ctx()))
}
