package node

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/internal/resolver"
	"github.com/ballastdb/ballast/server/datadir"
)

// newResolver returns a resolver that knows the addresses from this member's last run.
func newResolver(o Options) *resolver.Resolver {
	saved, err := datadir.ReadHosts(o.Config.DataDir)
	if err != nil { // the file is written again; a fault of the whole directory gets its own message
		o.Logger.Debug("the stored addresses of the members' host names cannot be read: this start needs DNS", "error", err)
	}
	return resolver.New(saved, o.Logger.Named("resolver"))
}

// startResolving keeps the names of all members resolved, including this member's own.
func (co *consensus) startResolving() error {
	c := co.Config
	own := []string{c.ClientAddress, c.MemberAddress, c.OperatorAddress, c.HTTPAddress, c.RedisAddress}
	for _, address := range slices.Clone(own) {
		own = append(own, c.Listen(address))
	}
	listed := func() []string {
		addresses := slices.Concat(own, c.Peers)
		for _, s := range co.servers() {
			m, _ := co.machine.Member(string(s.ID))
			addresses = append(addresses, string(s.Address), m.ClientAddress, m.OperatorAddress)
		}
		return addresses
	}
	if co.Host.Dial == nil {
		co.spawn("end the lookups of names", func(ctx context.Context) { co.Host.names.Refresh(ctx, listed, co.dir.WriteHosts) })
	}
	return nil
}
