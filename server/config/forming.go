package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"uuid"

	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/forming"
)

// maxPeers is the largest number of members in a cluster.
const maxPeers = 128

func setPeers(c *Config, v string) error {
	c.Peers = nil
	for address := range strings.SplitSeq(v, ",") {
		address = strings.TrimSpace(address)
		if err := checkAddress(address); err != nil {
			return fmt.Errorf("peer %q: %w", address, err)
		}
		if slices.Contains(c.Peers, address) {
			return fmt.Errorf("%s is listed twice", address)
		}
		c.Peers = append(c.Peers, address)
	}
	if len(c.Peers) > maxPeers {
		return fmt.Errorf("expected at most %d peers, found %d", maxPeers, len(c.Peers))
	}
	return nil
}

func setClusterID(c *Config, v string) (err error) {
	if c.ClusterID, err = uuid.Parse(v); err != nil || c.ClusterID == uuid.Nil() {
		return errors.New("expected a UUID that is not zero: generate one with uuidgen")
	}
	return nil
}

func setName(c *Config, v string) error {
	c.Name = v
	return datadir.CheckName(v)
}

func setPermit(c *Config, v string) (err error) {
	c.Permit, err = forming.ParsePermit(v)
	return err
}

// checkForming checks that the keys for forming fit together.
func checkForming(c *Config) (problems []string) {
	if c.Permit != nil && c.Permit.Inside(c.DataDir) {
		problems = append(problems, fmt.Sprintf("permit = %q is inside data_dir: it must outlive the volume, so put it elsewhere", c.Permit))
	}
	if len(c.Peers) == 0 {
		if c.Permit != nil {
			problems = append(problems, "permit is given without peers: give the member addresses of all members in peers")
		}
		return problems
	}
	if !slices.Contains(c.Peers, c.MemberAddress) {
		problems = append(problems, fmt.Sprintf("peers = %q lacks this member's own address, %s: list every member with the address "+
			"from its own configuration",
			strings.Join(c.Peers, ","), c.MemberAddress))
	}
	for _, peer := range c.Peers {
		if err := checkHost(peer, c.TLS()); err != nil && peer != c.MemberAddress {
			problems = append(problems, fmt.Sprintf("peers has %q: %v", peer, err))
		}
	}
	if !c.TLS() && (c.ClusterID == uuid.Nil() || c.Name == "") {
		problems = append(problems, "without TLS, the setting peers needs cluster_id and name: give both")
	}
	return problems
}
