package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/forming"
)

// withPeers returns the configurations of three members without data, which have a valid permit.
func withPeers(t *testing.T) (configs []config.Config) {
	t.Helper()
	dir, cluster := t.TempDir(), uuid.New().String()
	must(t, os.WriteFile(filepath.Join(dir, "permit"), nil, 0o600))
	hosts := []string{loopback(241), loopback(242), loopback(243)}
	var peers []string
	for _, host := range hosts {
		peers = append(peers, testaddr.Of(host, 7411))
	}
	for i, host := range hosts {
		name := "node-" + strconv.Itoa(i+1)
		loaded, err := config.Load(config.Input{
			Flags: map[string]string{
				"data_dir": filepath.Join(dir, name), "disk_reserve": "0", "name": name, "cluster_id": cluster,
				"client_address": testaddr.Of(host, 7401),
				"member_address": testaddr.Of(host, 7411), "operator_address": testaddr.Of(host, 7421),
				"peers": strings.Join(peers, ","), "permit": "file:" + filepath.Join(dir, "permit"),
			},
			LookupEnv: func(string) (string, bool) { return "", false },
		})
		must(t, err)
		configs = append(configs, loaded.Config)
	}
	return configs
}

// Within one process, the race detector and the check for leaks see the blank member's goroutines.
func TestBlankMembersFormJoinAndStop(t *testing.T) {
	configs := withPeers(t)
	alone := start(t, configs[0])
	if s := alone.status(t); s.GetPhase() != ballastv1.Phase_PHASE_BLANK {
		t.Fatalf("a member without data or peers that answer is %s", s.GetPhase())
	}
	alone.end(t)

	members := []*running{start(t, configs[0]), start(t, configs[1]), start(t, configs[2])}
	serves := func(r *running) {
		t.Helper()
		eventually(t, r.config.Name+" serves", func() bool { return r.status(t).GetPhase() == ballastv1.Phase_PHASE_SERVING })
	}
	for _, r := range members {
		serves(r)
	}
	members[2].end(t)
	must(t, os.RemoveAll(configs[2].DataDir))
	members[2] = start(t, configs[2])
	serves(members[2])
	for _, r := range members {
		r.end(t)
	}

	// The volumes of two members are swapped.
	configs[0].DataDir = configs[1].DataDir
	err := Run(t.Context(), Options{Config: configs[0], Logger: hclog.NewNullLogger()})
	if !errors.As(err, new(*config.Error)) || !strings.Contains(err.Error(), "belongs to member node-2") {
		t.Errorf("a start on another member's volume: %v", err)
	}
}

func TestAnOperatorsPermitBringsATestClock(t *testing.T) {
	c := withPeers(t)[0]
	var err error
	c.Peers = c.Peers[:1]
	c.Permit, err = forming.ParsePermit("operator")
	must(t, err)
	r := start(t, c)
	r.status(t) // it answers
	operator := ballastv1.NewOperatorServiceClient(r.conn)
	if _, err := operator.Bootstrap(t.Context(), &ballastv1.BootstrapRequest{TestClock: 1}); !strings.Contains(fmt.Sprint(err), "test_clock") {
		t.Fatalf("a test clock in 1970: %v", err)
	}
	if _, err := c.Permit.Read(t.Context()); !errors.Is(err, forming.ErrNotGranted) {
		t.Fatalf("after a refusal, the permit gives %v", err)
	}
	at := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	_, err = operator.Bootstrap(t.Context(), &ballastv1.BootstrapRequest{TestClock: at})
	must(t, err)
	eventually(t, "the cluster has its version", func() bool { return r.status(t).GetClusterVersion() == fsm.SupportedVersion })
	if got := r.status(t).GetClock().GetTestTime(); got != at {
		t.Errorf("the test clock is at %d, want %d", got, at)
	}
	r.end(t)
}
