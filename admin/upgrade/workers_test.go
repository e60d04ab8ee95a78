package upgrade

import (
	"context"
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Workers gives each of the answers once, and then repeats the last.
func (c *fakeCluster) Workers(context.Context) (list *ballastv1.ListWorkersResponse, _ error) {
	if len(c.workers) > 0 {
		list = c.workers[0]
	}
	if len(c.workers) > 1 {
		c.workers = c.workers[1:]
	}
	return list, nil
}

func mailSink(versions ...string) *ballastv1.ListWorkersResponse {
	w := &ballastv1.Worker{Kind: "webhook", Name: "mail"}
	for _, version := range versions {
		w.Processes = append(w.Processes, &ballastv1.WorkerProcess{Host: "web-1", Version: version})
	}
	return &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{w}}
}

func TestWorkersComeBeforeTheClusterVersion(t *testing.T) {
	c := newFake()
	c.workers = []*ballastv1.ListWorkersResponse{mailSink(), mailSink(""), mailSink(), mailSink("0.2.0", "0.1.0"), mailSink("0.2.0+def")}
	c.workers[0].Incomplete = true
	result, said, err := run(t, c, nil)
	want := `waiting until the new leader has heard from all workers
the worker webhook mail still runs an unknown release; on web-1, install 0.2.0 and run: systemctl try-restart 'ballast-*'
waiting until the worker webhook mail reports version 0.2.0
the worker webhook mail still runs 0.1.0; on web-1, install 0.2.0 and run: systemctl try-restart 'ballast-*'`
	if got := strings.Join(said, "\n"); err != nil || result.After != 2 || !strings.HasSuffix(got, want) {
		t.Errorf("%v, %v:\n%s", result, err, got)
	}

	c = newFake()
	c.workers = []*ballastv1.ListWorkersResponse{mailSink("0.1.0")}
	if result, _, err := run(t, c, func(o *Options) { o.SkipWorkers = true }); err != nil || result.After != 2 {
		t.Errorf("without the workers: %v, %v", result, err)
	}
}

func TestASinkOfAnUnknownKindIsNamedOnceAndNotAwaited(t *testing.T) {
	c := newFake()
	c.workers = []*ballastv1.ListWorkersResponse{mailSink("0.1.0"), mailSink("0.2.0")}
	for _, list := range c.workers {
		pulsar := &ballastv1.Worker{Kind: "pulsar", Name: "events", Processes: []*ballastv1.WorkerProcess{{Host: "web-2", Version: "3.1"}}}
		list.Workers = append([]*ballastv1.Worker{pulsar}, list.Workers...)
	}
	result, said, err := run(t, c, nil)
	got := strings.Join(said, "\n")
	if err != nil || result.After != 2 || strings.Count(got, "the sink pulsar events runs 3.1 on web-2") != 1 ||
		!strings.Contains(got, restartWorkers) {
		t.Errorf("%v, %v:\n%s", result, err, got)
	}
}
