package failover

import (
	"context"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/testing/testbalancer"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// behindBalancers returns each library behind each kind of load balancer.
func behindBalancers(libraries []callerKind) (kinds []callerKind) {
	for _, balancer := range []string{testbalancer.Nginx, testbalancer.HAProxy, testbalancer.TCP} {
		for _, library := range libraries {
			kinds = append(kinds, library.behind(balancer))
		}
	}
	return kinds
}

// behind gives a caller its own balancer, so that its turn leads to the member that will be lost.
func (k callerKind) behind(balancer string) callerKind {
	connect := func(ctx context.Context, r *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
		if balancer == testbalancer.Nginx && k.name != "go" { // each request takes a turn, and the second is timed
			members = []*driver.Member{members[1], members[0], members[2]}
		}
		dir, err := os.MkdirTemp(r.Dir, balancer)
		if err != nil {
			return nil, err
		}
		configs := filepath.Join(tools.checkout.Dir, "deploy", "balancers")
		b, err := testbalancer.Start(ctx, testbalancer.Options{Kind: balancer, Configs: configs, Dir: dir, Members: members})
		if err != nil {
			return nil, err
		}
		r.Cleanup(b.Close)
		return k.connect(ctx, r, tools, []*driver.Member{{ClientAddress: b.ClientAddress, HTTPAddress: b.HTTPAddress}})
	}
	return callerKind{k.name + "-" + balancer, k.title + ", behind " + balancer, connect}
}
