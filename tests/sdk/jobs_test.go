package sdk

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

var (
	jobCount = flag.Int("jobs", 24, "how many jobs each library runs in TestJobs")
	downtime = flag.Duration("outage", 0, "for how long all members are down in TestJobs, at least")
)

const (
	jobBalance = 10_00
	jobStep    = 10 // cents; a piece of work costs 2
)

// job is a metered stream with an account of its own.
type job struct {
	account string
	worker  *driver
	// delivered is in cents. The test counts it, not the library.
	delivered int64
	// beginsLate and endsEarly: it begins during the outage, and it ends before a worker is killed.
	beginsLate, endsEarly, isKilled bool
}

func (j *job) do(t *testing.T, c call) {
	c.Account, c.Job = j.account, j.account
	err := j.worker.do(c).is(done)
	if err != nil {
		t.Errorf("%s: %s: %v", j.account, c.Call, err)
	}
}

func (j *job) deliver(t *testing.T, pieces int) {
	if j.delivered == 0 {
		j.do(t, call{Call: "meter", Amount: "0.10", Reference: j.account})
	}
	for range pieces {
		j.do(t, call{Call: "add", Amount: "0.02"})
		j.delivered += 2
	}
}

func (j *job) end(t *testing.T) {
	j.do(t, call{Call: "add", Amount: "0.25", Overrun: true})
	j.delivered += 25
	j.do(t, call{Call: "close"})
}

func eachJob(jobs []*job, work func(*job)) {
	var running sync.WaitGroup
	for _, j := range jobs {
		running.Go(func() { work(j) })
	}
	running.Wait()
}

// TestJobs runs jobs in three workers that share a directory and bill later. All members are
// killed, and then a worker. The books must equal what was delivered, but for the step that the
// killed worker had under way in each of its jobs.
func TestJobs(t *testing.T) {
	t.Parallel()
	for _, l := range libraries(t) {
		t.Run(l.name, func(t *testing.T) { runJobs(t, l) })
	}
}

func runJobs(t *testing.T, l library) {
	s, directory := openShop(t, testcluster.Options{}), t.TempDir()
	env := append([]string{"BALLAST_CHARGES_DIR=" + directory, "DRIVER_BILL_LATER=2.00"}, s.env...)
	var workers []*driver
	for range 3 {
		workers = append(workers, l.start(t, 30*time.Second, env...))
	}
	var jobs []*job
	for i := range *jobCount {
		j := &job{account: fmt.Sprint("job-", i), worker: workers[i%3], beginsLate: i%4 >= 2, endsEarly: i%2 == 0}
		j.isKilled = j.worker == workers[0] && !j.endsEarly
		s.open(t, j.account, "usd", jobBalance, 0)
		jobs = append(jobs, j)
	}
	eachJob(jobs, func(j *job) {
		if !j.beginsLate {
			j.deliver(t, 7)
		}
	})
	s.killAll(t)
	over := time.After(*downtime)
	eachJob(jobs, func(j *job) {
		j.deliver(t, 11)
		if j.endsEarly {
			j.end(t)
		}
	})
	workers[0].kill(t)
	<-over
	must(t, s.cluster.StartAll())
	eachJob(jobs, func(j *job) {
		if !j.endsEarly && !j.isKilled {
			j.deliver(t, 7)
			j.end(t)
		}
	})
	must(t, until(t, "the directory has no charges", func(context.Context) error {
		files, err := filepath.Glob(filepath.Join(directory, "*charge"))
		if len(files) > 0 {
			return fmt.Errorf("it has %d", len(files))
		}
		return err
	}))
	for _, worker := range workers[1:] {
		worker.awaitEmptyQueue(t)
	}
	auditJobs(t, s, jobs)
}

func auditJobs(t *testing.T, s *shop, jobs []*job) {
	var delivered, charged, killed int64
	for _, j := range jobs {
		account, err := s.operator.Account(t.Context(), j.account)
		must(t, err)
		paid, least := jobBalance-account.GetPosted(), j.delivered
		if j.isKilled {
			least -= jobStep
			killed++
		}
		if paid < least || paid > j.delivered {
			t.Errorf("%+v has paid %d cents", *j, paid)
		}
		delivered += j.delivered
		charged += paid
	}
	t.Logf("%d jobs: %d cents delivered, %d charged. The killed worker had a step of up to %d cents under way in %d jobs",
		len(jobs), delivered, charged, jobStep, killed)
}
