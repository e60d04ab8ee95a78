package devcmd

import (
	"os"
	"strings"
	"time"

	"github.com/ballastdb/ballast/admin/devcluster"
	"github.com/ballastdb/ballast/internal/version"
)

// readyView is the line of JSON that says that a development cluster takes calls.
type readyView struct {
	// Endpoints is the value for BALLAST_ENDPOINTS. HTTP and Redis are those of the first member.
	Endpoints string `json:"endpoints"`
	HTTP      string `json:"http"`
	Redis     string `json:"redis"`
	// Clock is the time of the test clock, if there is one.
	Clock   time.Time       `json:"clock,omitzero"`
	Dir     string          `json:"dir"`
	PID     int             `json:"pid"`
	Members []devMemberView `json:"members"`
	// Release is that of this program, such as 1.2.3. The libraries compare it with their own.
	Release string `json:"release"`
	// OperatorEnv and ProgramEnv are the environment variables for a cluster with TLS.
	OperatorEnv map[string]string `json:"operator_env,omitempty"`
	ProgramEnv  map[string]string `json:"program_env,omitempty"`
}

type devMemberView struct {
	Name            string `json:"name"`
	Voter           bool   `json:"voter"`
	ClientAddress   string `json:"client_address"`
	OperatorAddress string `json:"operator_address"`
	HTTPAddress     string `json:"http_address"`
	RedisAddress    string `json:"redis_address"`
	Log             string `json:"log"`
}

func newReadyView(cluster *devcluster.Cluster) readyView {
	members := cluster.Members()
	v := readyView{
		Endpoints: strings.Join(cluster.Endpoints(), ","), HTTP: cluster.URLs()[0], Redis: members[0].RedisAddress,
		Clock: cluster.TestTime(), Dir: cluster.Dir(), PID: os.Getpid(), Release: version.Release(),
	}
	v.OperatorEnv, v.ProgramEnv = variables(cluster)
	for _, m := range members {
		v.Members = append(v.Members,
			devMemberView{m.Name, m.Voter, m.ClientAddress, m.OperatorAddress, m.HTTPAddress, m.RedisAddress, m.LogFile()})
	}
	return v
}
