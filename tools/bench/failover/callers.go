package failover

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// oneUnit is the smallest amount in the ledger of workloads.
const oneUnit = "0.000001"

// callerTools are the programs, libraries and credentials that callers use.
type callerTools struct {
	ballast  string
	checkout driver.Checkout
	// goProgram returns the path of the Go library's caller, which its first call builds.
	goProgram func() (string, error)
	access    driver.Access
}

// credit adds one unit to the first account.
type credit = func(context.Context) error

// callerKind is a way to call Ballast. connect makes a caller that ends with the run or turn. The
// first of the members will be lost, and the last one is a follower.
type callerKind struct {
	name, title string
	connect     func(context.Context, *driver.Run, callerTools, []*driver.Member) (credit, error)
}

func callerKinds() []callerKind {
	libraries := []callerKind{
		{"go", "Go", connectGo},
		{"python", "Python", connectPython},
		{"typescript", "TypeScript", connectNode},
		{"java", "Java", connectJava},
	}
	return slices.Concat(libraries, []callerKind{
		{"cli", "the command line", connectCommandLine},
		{"http", "HTTP, at a follower", connectHTTP},
		{"redis", "Redis, at a follower", connectRedis},
	}, behindBalancers(libraries))
}

func connectCommandLine(_ context.Context, _ *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
	return func(ctx context.Context) error {
		cmd := exec.CommandContext(ctx, tools.ballast, "credit", workload.AccountID(0), oneUnit,
			"--endpoints", strings.Join(driver.Endpoints(members), ","))
		cmd.Env = append(cmd.Environ(), tools.access.Env()...)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}, nil
}

func connectHTTP(_ context.Context, r *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
	c := &http.Client{Transport: &http.Transport{TLSClientConfig: tools.access.TLS}}
	url := tools.access.URL(members[2].HTTPAddress) + "/v1/credits"
	r.Cleanup(func() error {
		c.CloseIdleConnections()
		return nil
	})
	return func(ctx context.Context) error {
		body := fmt.Sprintf(`{"account": %q, "amount": %q}`, workload.AccountID(0), oneUnit)
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
		if err != nil {
			return err
		}
		request.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {client.NewID()}}
		request.Header.Set("Authorization", "Bearer "+tools.access.Token)
		response, err := c.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		answer, err := io.ReadAll(response.Body)
		if err == nil && response.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s: %s", response.Status, answer)
		}
		return err
	}, nil
}

func connectRedis(_ context.Context, r *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
	c := redis.NewClient(tools.access.Redis(members[2].RedisAddress))
	r.Cleanup(c.Close)
	return func(ctx context.Context) error {
		return c.IncrBy(ctx, workload.AccountID(0)+"?id="+client.NewID(), 1).Err()
	}, nil
}
