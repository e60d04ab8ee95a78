package sdk

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testbalancer"
)

// hangBehind returns a scenario that stops the leader, while the libraries reach only a balancer.
func hangBehind(kind string) func(*scenario) {
	return func(s *scenario) {
		b, err := testbalancer.Start(s.t.Context(), testbalancer.Options{
			Kind: kind, Configs: inRepository(s.t, "deploy/balancers"), Dir: s.t.TempDir(), Members: s.bank.cluster.Members,
		})
		if errors.Is(err, exec.ErrNotFound) {
			s.t.Skipf("This needs %s.", kind)
		}
		must(s.t, err)
		s.t.Cleanup(func() { must(s.t, b.Close()) })
		url := "https://" + b.HTTPAddress
		var drivers []*driver
		for _, c := range s.customers {
			drivers = append(drivers, c.connect(url, s.bank.token, patience, "DRIVER_BALANCER="+b.ClientAddress))
		}
		s.awaitProbes(url, 3, "0")
		leader, _ := s.bank.leader(s.t)
		defer func() { must(s.t, leader.Resume()) }()
		s.outlast(drivers, func() { must(s.t, leader.Pause()) })
		if kind == testbalancer.TCP {
			s.awaitProbes(url, 1, "1")
		} else { // the balancer itself avoids the member, for callers without a library too
			s.awaitProbes(url, 12, "1")
		}
	}
}

// awaitProbes waits until so many probes in a row, each on a new connection, report this number of
// silent members.
func (s *scenario) awaitProbes(url string, inARow int, silent string) {
	s.t.Helper()
	caller := http.Client{Transport: s.bank.transport, Timeout: 3 * time.Second}
	must(s.t, until(s.t, silent+" members are silent", func(ctx context.Context) error {
		for range inARow {
			request, _ := http.NewRequestWithContext(ctx, http.MethodGet, url+"/v1/clock", nil) // it is valid
			request.Header = http.Header{"Authorization": {"Bearer " + s.bank.token}, "Ballast-Probe": {"1"}}
			request.Close = true
			response, err := caller.Do(request)
			if err != nil {
				return err
			}
			response.Body.Close()
			if response.Header.Get("Ballast-Silent-Members") != silent {
				return fmt.Errorf("the answer is %s, with %v", response.Status, response.Header)
			}
		}
		return nil
	}))
}
