package features

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
)

const (
	cli       = "command line"
	golang    = "Go"
	overHTTP  = "HTTP"
	overRedis = "Redis"
)

// concurrency is the number of calls that a program has under way. The programs in sdk/*/bench have
// the same number.
const concurrency = 64

// caller makes a call for each job.
type caller struct {
	do func(context.Context, call, []job) error
	// pid is the caller's process, if it has one that keeps running.
	pid int
}

// callInterface is a way in which programs call Ballast.
type callInterface struct {
	name    string
	connect func(context.Context, *shop) (caller, error)
	// jobs is how many jobs the caller gets at once.
	jobs int
	// warmup is a multiple of --duration. Just-in-time compilers need more than other callers.
	warmup float64
}

var interfaces = []callInterface{
	{golang, connectGo, 32 * concurrency, 0.25},
	{overHTTP, connectHTTP, 16 * concurrency, 0.25},
	{overRedis, connectRedis, 16 * concurrency, 0.25},
	{"Python", connectPython, 4 * concurrency, 0.25},
	{"TypeScript", connectNode, 4 * concurrency, 1.5},
	{"Java", connectJava, 4 * concurrency, 4},
	{cli, connectCommandLine, 1, 0},
}

// prepare connects at the interface's first row, and warms up at each row.
func (i callInterface) prepare(c call) preparation {
	return func(ctx context.Context, s *shop) (_ work, err error) {
		caller, connected := s.callers[i.name]
		if !connected {
			if caller, err = i.connect(ctx, s); err != nil {
				return nil, err
			}
			s.callers[i.name] = caller
		}
		s.worker = caller.pid
		jobs := i.jobs
		if s.Smoke {
			jobs = min(jobs, 4)
		}
		do := func(ctx context.Context) error { return caller.do(ctx, c, s.newJobs(jobs)) }
		_, err = repeat(time.Duration(i.warmup*float64(s.duration)), jobs, do)(ctx)
		return repeat(s.duration, jobs, do), err
	}
}

// inProcess counts the CPU time that this process uses during work as the caller's.
func (s *shop) inProcess(work func() error) error {
	var before, after syscall.Rusage
	err := errors.Join(syscall.Getrusage(syscall.RUSAGE_SELF, &before), work(), syscall.Getrusage(syscall.RUSAGE_SELF, &after))
	s.callerCPU.Add(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
	return err
}

// concurrently returns a caller whose goroutines share the jobs.
func (s *shop) concurrently(do func(context.Context, call, job) error) caller {
	return caller{do: func(ctx context.Context, c call, jobs []job) error {
		return s.inProcess(func() error {
			var group errgroup.Group
			for first := range concurrency {
				group.Go(func() (err error) {
					for i := first; i < len(jobs) && err == nil; i += concurrency {
						err = do(ctx, c, jobs[i])
					}
					return err
				})
			}
			return group.Wait()
		})
	}}
}

// eachStep calls do with the steps of a job, until one fails.
func eachStep(steps []string, j job, do func(step string) error) (err error) {
	for i := 0; i < len(steps) && err == nil; i++ {
		err = do(j.expand(steps[i]))
	}
	return err
}

func connectGo(_ context.Context, s *shop) (caller, error) {
	return s.concurrently(func(ctx context.Context, c call, j job) error { return c.golang(ctx, s.cluster.Client, j) }), nil
}

func connectCommandLine(_ context.Context, s *shop) (caller, error) {
	return caller{do: func(ctx context.Context, c call, jobs []job) error {
		return eachStep(c.cli, jobs[0], func(line string) error { return s.ballast(ctx, line) })
	}}, nil
}

func connectRedis(_ context.Context, s *shop) (caller, error) {
	door := redis.NewClient(s.cluster.Access.Redis(s.member.RedisAddress))
	s.Cleanup(door.Close)
	return s.concurrently(func(ctx context.Context, c call, j job) error {
		return eachStep(c.redis, j, func(line string) error {
			var words []any
			for word := range strings.FieldsSeq(line) {
				words = append(words, word)
			}
			return door.Do(ctx, words...).Err()
		})
	}), nil
}

func connectHTTP(_ context.Context, s *shop) (caller, error) {
	return s.concurrently(func(ctx context.Context, c call, j job) error {
		return eachStep(c.http, j, func(step string) error { return s.request(ctx, step) })
	}), nil
}

// request sends an HTTP step, and reads its answer.
func (s *shop) request(ctx context.Context, step string) error {
	path, change, posts := strings.Cut(step, " ")
	id, body, _ := strings.Cut(change, " ")
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.member.HTTPAddress+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	if posts {
		request.Method = http.MethodPost
		request.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {id}}
	}
	response, err := s.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %s: %s", path, response.Status, answer)
	}
	return err
}

// page reads one page again and again.
func page(path string) preparation {
	return func(_ context.Context, s *shop) (work, error) {
		return repeat(s.duration, 1, func(ctx context.Context) error {
			return s.inProcess(func() error { return s.request(ctx, expand(path)) })
		}), nil
	}
}

func followFeed(ctx context.Context, s *shop) (work, error) {
	n, err := entries(ctx, s)
	return func(ctx context.Context) (int, error) {
		return n, s.inProcess(func() error {
			for answer, err := range s.cluster.Client.Watch(ctx, client.From(client.Position{})) {
				if err != nil || answer.GetSequence() >= uint64(n) {
					return err
				}
			}
			return ctx.Err()
		})
	}, err
}
