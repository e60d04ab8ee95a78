// Package testbalancer runs a load balancer in front of three members that have TLS and
// SharedHosts. nginx and HAProxy get the files of deploy/balancers, in which only addresses, paths
// and users are replaced.
package testbalancer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// The kinds of balancers. TCP has no health checks, like a Kubernetes Service whose pods still
// count as ready.
const (
	Nginx   = "nginx"
	HAProxy = "haproxy"
	TCP     = "tcp"
)

// SharedHosts returns the names that each member's certificate needs.
func SharedHosts() []string { return []string{"ballast.example.com", "127.0.0.1"} }

// Options configure a Balancer.
type Options struct {
	Kind string
	// Configs is the path of deploy/balancers. Dir is a folder for the balancer's own files.
	Configs, Dir string
	// Members get their turns in this order.
	Members []*testcluster.Member
	// Edits are further replacements in the file, as pairs of the old and the new text.
	Edits []string
}

// Balancer is a running load balancer. Close it.
type Balancer struct {
	// ClientAddress is for gRPC. Only HAProxy listens at RedisAddress.
	ClientAddress, HTTPAddress, RedisAddress string

	stops []func()
}

// Start returns a balancer that listens. If its program is missing, the error is exec.ErrNotFound.
func Start(ctx context.Context, o Options) (*Balancer, error) {
	port, err := childproc.FreePorts(3)
	if err != nil {
		return nil, err
	}
	b := &Balancer{ClientAddress: fmt.Sprint("127.0.0.1:", port), HTTPAddress: fmt.Sprint("127.0.0.1:", port+1)}
	b.RedisAddress = fmt.Sprint("127.0.0.1:", port+2)
	pidFile, files := filepath.Join(o.Dir, "pid"), o.Members[0].TLS
	switch o.Kind {
	case Nginx:
		const temp = "client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;"
		err = b.run(ctx, o, "nginx.conf", []string{"-e", "stderr", "-g", "daemon off; master_process off; user root; pid " + pidFile + ";", "-c"},
			"/etc/nginx/ballast/ca.crt", files.CA, "/var/log/nginx/error.log", "stderr",
			"/etc/nginx/ballast/balancer.crt", files.Certificate, "/etc/nginx/ballast/balancer.key", files.Key,
			"\nhttp {", "\nhttp {"+strings.ReplaceAll(temp, " t;", " "+filepath.Join(o.Dir, "temp")+";"))
	case HAProxy:
		err = b.run(ctx, o, "haproxy.cfg", []string{"-db", "-n", "400", "-f"},
			"/etc/haproxy/ballast/ca.crt", files.CA, "user haproxy", "", "group haproxy", "", "*:7441", b.RedisAddress)
	default:
		err = errors.Join(
			b.relay(ctx, b.ClientAddress, func(turn int) string { return o.Members[turn%len(o.Members)].ClientAddress }),
			b.relay(ctx, b.HTTPAddress, func(turn int) string { return o.Members[turn%len(o.Members)].HTTPAddress }))
	}
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// run starts a balancer's program, with the path of its configuration as the last argument.
func (b *Balancer) run(ctx context.Context, o Options, file string, args []string, replacements ...string) error {
	program, err := exec.LookPath(o.Kind)
	if err != nil {
		return err
	}
	shipped, err := os.ReadFile(filepath.Join(o.Configs, file))
	if err != nil {
		return err
	}
	replacements = append(replacements, "*:7401", b.ClientAddress, "*:7431", b.HTTPAddress)
	for i, m := range o.Members {
		host := fmt.Sprint("10.77.0.", i+1)
		replacements = append(replacements, host+":7401", m.ClientAddress, host+":7431", m.HTTPAddress)
		if o.Kind == HAProxy {
			replacements = append(replacements, host+":7421", m.OperatorAddress, host+":7441", m.RedisAddress)
		}
	}
	replacements = append(replacements, o.Edits...)
	config := string(shipped)
	for i := 0; i < len(replacements); i += 2 {
		if !strings.Contains(config, replacements[i]) { // the balancer must not call an example's address
			return fmt.Errorf("%s does not contain %q", file, replacements[i])
		}
		config = strings.ReplaceAll(config, replacements[i], replacements[i+1])
	}
	path, log := filepath.Join(o.Dir, file), filepath.Join(o.Dir, "log")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		return err
	}
	process, err := childproc.Start(childproc.Spec{Path: program, Args: append(args, path), LogFile: log})
	if err != nil {
		return err
	}
	b.stops = append(b.stops, func() {
		process.Kill()
		<-process.Exited()
	})
	for range o.Members { // after a whole round, it is the first member's turn again
		if err := awaitListener(ctx, process, b.ClientAddress); err != nil {
			return fmt.Errorf("%s: %w\n%s", o.Kind, err, childproc.Tail(log))
		}
	}
	return nil
}

func awaitListener(ctx context.Context, process *childproc.Process, address string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return testcluster.Until(ctx, "the balancer listens", func(ctx context.Context) error {
		select {
		case <-process.Exited():
			cancel()
		default:
		}
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// Close ends the balancer and its connections.
func (b *Balancer) Close() error {
	for _, stop := range b.stops {
		stop()
	}
	return nil
}

// OnlyThrough keeps a Go client from connecting to the members' own addresses, as a firewall would.
func OnlyThrough(balancer string) grpc.DialOption {
	return grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		if address != balancer {
			return nil, errors.New("only the balancer is reachable")
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	})
}
