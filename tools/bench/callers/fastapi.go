package callers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// service is a FastAPI service in one process of uvicorn. Its callers run in this program.
type service struct {
	url    string
	client *http.Client
}

func startFastAPI(ctx context.Context, r *driver.Run, s *system) (process, error) {
	port, err := childproc.FreePorts(1)
	if err != nil {
		return process{}, err
	}
	cmd, err := s.checkout.Python(ctx, []string{"psycopg", "fastapi", "uvicorn"}, "-B", folder+"with_fastapi.py")
	if err != nil {
		return process{}, err
	}
	cmd.Args = append(cmd.Args, s.accounts...)
	cmd.Env, cmd.Stderr = append(append(cmd.Env, s.env...), "PORT="+strconv.Itoa(port)), os.Stderr
	if err := cmd.Start(); err != nil {
		return process{}, err
	}
	api := service{"http://127.0.0.1:" + strconv.Itoa(port), &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: mostCallers}}}
	r.Cleanup(func() error {
		api.client.CloseIdleConnections()
		err := cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // uvicorn ends by the signal
		return err
	})
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return process{cmd.Process.Pid, api.run}, testcluster.Until(ctx, "the service answers", func(ctx context.Context) error {
		return api.job(ctx, 0)
	})
}

func (s service) run(ctx context.Context, l load) (int64, error) {
	// uvicorn closes idle connections, and a request that meets that moment would fail.
	defer s.client.CloseIdleConnections()
	var count atomic.Int64
	end := time.Now().Add(l.length)
	callers, ctx := errgroup.WithContext(ctx)
	for caller := range l.callers {
		callers.Go(func() (err error) {
			for more := true; more; more = err == nil && time.Now().Before(end) {
				err = s.job(ctx, caller)
				count.Add(1)
			}
			return err
		})
	}
	err := callers.Wait()
	return count.Load(), err
}

func (s service) job(ctx context.Context, caller int) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url+"/jobs/"+strconv.Itoa(caller), nil)
	if err != nil {
		return err
	}
	response, err := s.client.Do(request)
	if err != nil {
		return err
	}
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, answer)
	}
	return errors.Join(err, response.Body.Close())
}
