package testcluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// PermitPath is the permit of a cluster with Options.Peers. It is outside all data directories.
func (c *Cluster) PermitPath() string { return filepath.Join(c.options.Dir, "permit") }

// givePeers adds the keys for forming to every member's configuration, and makes a valid permit.
func (c *Cluster) givePeers() error {
	var peers []string
	for _, m := range c.Members {
		peers = append(peers, m.MemberAddress)
	}
	for _, m := range c.Members {
		file, err := os.ReadFile(m.configPath())
		if err != nil {
			return err
		}
		file = fmt.Appendf(file, "peers = %q\npermit = %q\n", strings.Join(peers, ","), "file:"+c.PermitPath())
		if !c.options.TLS { // otherwise the certificate has them
			file = fmt.Appendf(file, "cluster_id = %q\nname = %q\n", c.ID, m.Name)
		}
		if err := os.WriteFile(m.configPath(), file, 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(c.PermitPath(), nil, 0o600)
}

// LoseVolume removes the data directory of a stopped member, and makes no new one.
func (m *Member) LoseVolume() error { return m.loseData() }

// WaitVoters waits until the leader lists every member, as it runs now, as a voter with its
// addresses, and lists no others.
func (c *Cluster) WaitVoters(ctx context.Context) error {
	return Until(ctx, "all members vote", func(ctx context.Context) error {
		statuses := c.Statuses(ctx)
		leader, err := c.leaderOf(statuses)
		if err != nil {
			return err
		}
		listed, voters := statuses[leader.Number-1].GetMembers(), 0
		for _, m := range listed {
			running := statuses[c.Named(m.GetName()).Number-1]
			if m.GetId() == running.GetId() && m.GetRole() == ballastv1.Role_ROLE_VOTER && m.GetClientAddress() != "" {
				voters++
			}
		}
		if voters != len(c.Members) || voters != len(listed) {
			return fmt.Errorf("%d members are listed as voters with a client address: %s", voters, summary(statuses))
		}
		return nil
	})
}
