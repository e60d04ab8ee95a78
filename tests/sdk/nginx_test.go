package sdk

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
)

// freeAddress returns an address on loopback at which nothing listens.
func freeAddress(t *testing.T) string {
	t.Helper()
	port, err := childproc.FreePorts(1)
	must(t, err)
	return fmt.Sprintf("127.0.0.1:%d", port)
}

func awaitListener(t *testing.T, address string) {
	t.Helper()
	must(t, until(t, "a server listens at "+address, func(ctx context.Context) error {
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return connection.Close()
	}))
}

const nginxConfig = `
daemon off;
master_process off;
pid pid;
events { worker_connections 1024; }
http {
	access_log off;
	client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
	server { listen %s; %s }
}
`

// startNginx returns the URL of an nginx that ends with the test. It skips the test if nginx is
// not installed.
func startNginx(t *testing.T, locations string) string {
	t.Helper()
	if _, err := exec.LookPath("nginx"); err != nil {
		t.Skip("This needs nginx.")
	}
	folder, address := t.TempDir(), freeAddress(t)
	write(t, folder, "nginx.conf", fmt.Sprintf(nginxConfig, address, locations))
	nginx := exec.CommandContext(t.Context(), "nginx", "-p", folder, "-e", filepath.Join(folder, "log"), "-c", "nginx.conf")
	nginx.Stderr = t.Output()
	must(t, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() }) // the test's context has killed it
	awaitListener(t, address)
	return "http://" + address
}

// decodePaths uses ids that nginx changes in a path, if proxy_pass has a path of its own.
func decodePaths(s *scenario) {
	leader, _ := s.bank.leader(s.t)
	location := fmt.Sprintf("location /ballast/ { proxy_pass https://%s/; proxy_ssl_protocols TLSv1.3; }", leader.HTTPAddress)
	url := startNginx(s.t, location) + "/ballast"
	for i, d := range s.connect(func() string { return url }, s.bank.token, patience) {
		c := s.customers[i]
		dots := map[string]string{"typescript": ".", "python": "..", "java": "../."}[c.library.name] // they share one space of ids
		for _, id := range []string{c.account, c.account + "//x/../y", c.library.name + ` 50%2F?#\;ü`, dots} {
			if a := c.change(d, call{Call: "hold", ID: id, Amount: "1.00", Timeout: "10m", Capture: "0.40"}); a.Outcome != done {
				s.t.Errorf("%s: the hold %q: %+v", c.library.name, id, a)
			}
		}
		c.change(d, call{Call: "hold", ID: c.account + "/voided", Amount: "1.00", Timeout: "10m"})
		if a := d.do(call{Call: "balance", Account: c.account}); a.Available != "999998.40" { // the account's id has slashes
			s.t.Errorf("%s: the balance: %+v", c.library.name, a)
		}
		if a := d.do(call{Call: "statement", Account: c.account, PageSize: 5}); len(a.Sequences) != 12 {
			s.t.Errorf("%s: the statement: %+v", c.library.name, a)
		}
	}
}
