package redistest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/resptest"
)

// Cluster is the primaries of a Redis Cluster, in the order of their slots.
type Cluster []*Server

// StartCluster starts primaries that share the slots evenly. It needs Redis 7 or later.
func StartCluster(t *testing.T, primaries int) Cluster {
	t.Helper()
	const slots = 16384
	bus, err := childproc.FreePorts(primaries)
	if err != nil {
		t.Fatal(err)
	}
	var c Cluster
	for i := range primaries {
		s := Start(t, "--cluster-enabled", "yes", "--cluster-port", fmt.Sprint(bus+i))
		s.Do(t, fmt.Sprint("CLUSTER ADDSLOTSRANGE ", i*slots/primaries, (i+1)*slots/primaries-1), fmt.Sprint("CLUSTER SET-CONFIG-EPOCH ", i+1))
		for j, earlier := range c {
			s.Do(t, fmt.Sprint("CLUSTER MEET ", strings.Replace(earlier.Address, ":", " ", 1), " ", bus+j))
		}
		c = append(c, s)
	}
	deadline := time.Now().Add(patience)
	for _, s := range c {
		for !strings.Contains(s.Answer(t, "CLUSTER INFO"), "cluster_state:ok") {
			if time.Now().After(deadline) {
				t.Fatalf("the cluster does not form:\n%s", s.Answer(t, "CLUSTER NODES"))
			}
			time.Sleep(20 * time.Millisecond)
		}
	}
	return c
}

// Do sends each command to the primary that has its key. An error fails the test.
func (c Cluster) Do(t *testing.T, commands ...string) {
	t.Helper()
	for _, command := range commands {
		answer := "-MOVED"
		for i := 0; i < len(c) && strings.HasPrefix(answer, "-MOVED"); i++ {
			answer = c[i].Answer(t, command)
		}
		if strings.HasPrefix(answer, "-") {
			t.Fatalf("%s: %s", command, answer)
		}
	}
}

// Answer returns the answer to a command, as resptest.Conn.Do does.
func (s *Server) Answer(t *testing.T, command string) string {
	t.Helper()
	conn, err := resptest.Dial(t.Context(), s.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	answer, err := conn.Do(strings.Fields(command)...)
	if err != nil {
		t.Fatalf("%s: %v", command, err)
	}
	return answer
}
