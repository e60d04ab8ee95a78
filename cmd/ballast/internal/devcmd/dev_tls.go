package devcmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/devcluster"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

// variables returns the environment of an operator and of a program. Without TLS, both are nil.
func variables(cluster *devcluster.Cluster) (operator, program map[string]string) {
	credentials := cluster.Credentials()
	if credentials == nil {
		return nil, nil
	}
	endpoints, files := strings.Join(cluster.Endpoints(), ","), credentials.Operator
	operator = map[string]string{
		"BALLAST_ENDPOINTS": endpoints, "BALLAST_CA": files.CA, "BALLAST_CERT": files.Certificate, "BALLAST_KEY": files.Key,
	}
	program = map[string]string{
		"BALLAST_ENDPOINTS": endpoints, "BALLAST_URL": strings.Join(cluster.URLs(), ","),
		"BALLAST_CA": files.CA, "NODE_EXTRA_CA_CERTS": files.CA, "BALLAST_TOKEN": string(credentials.Token),
	}
	return operator, program
}

// exports returns the commands that set variables in a shell.
func exports(env map[string]string) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(env)) {
		fmt.Fprintf(&text, "  export %s=%s\n", name, cli.ShellWord(env[name]))
	}
	return text.String()
}
