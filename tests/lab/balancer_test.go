//go:build lab

package lab

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
)

// TestBalancerAndUpgrade gives a running cluster of the previous release a balancer and a
// certificate for browsers, and then upgrades the cluster. No library's call may fail.
func TestBalancerAndUpgrade(t *testing.T) {
	if sh(`command -v haproxy; command -v openssl; ${PYTHON:-python3} -c 'import httptools'`) != nil {
		t.Skip("install haproxy, openssl, and Python's httptools")
	}
	l := openWithSSH(t)
	previous := filepath.Join(l.packages, packageName(releasedVersion))
	l.succeeds("dpkg-deb -x "+previous+" old; "+asReleased+planByName+"; "+apply+" --package "+previous+asNew, examined)
	direct := l.planned()
	l.prepareAccounts(direct)
	l.work(operator + "ballast token create shop --role writer --ledger usd > token")
	defer l.keepCrediting("Go, direct", direct, account(0), creditInGo(direct))()
	defer l.keepCrediting("Python, direct", direct, account(1),
		l.creditInPython("https://a.example:7431,https://b.example:7431,https://c.example:7431"))()

	l.succeeds(asReleased+"ballast cluster plan --shared-host ballast.example; "+apply, examined)
	l.startHAProxy()
	l.awaitHTTPS("ballast.example", "plan/operator/ca.crt")
	balanced, err := client.New([]string{"ballast.example:7401"}, client.WithTLS(l.credentials()))
	must(t, err)
	t.Cleanup(func() { must(t, balanced.Close()) })
	defer l.keepCrediting("Go, through HAProxy", direct, account(2), creditInGo(balanced))()
	defer l.keepCrediting("Python, through HAProxy", direct, account(3), l.creditInPython("https://ballast.example:7431"))()

	l.succeeds(asReleased+`mkdir -p plan/files
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=console.example \
  -addext subjectAltName=DNS:console.example -keyout plan/files/console.key -out plan/files/console.crt
echo 'http_tls_certificate = "/etc/ballast/files/console.crt"
http_tls_key = "/etc/ballast/files/console.key"' >> plan/members.toml; `+apply, examined)
	l.awaitHTTPS("console.example", "plan/files/console.crt")

	l.succeeds(apply+withPackage, "restart ballastd (new program)", examined)
	l.awaitHTTPS("console.example", "plan/files/console.crt")
	for _, h := range l.hosts {
		out := l.on(h, "pid=$(systemctl show -P MainPID ballastd); /proc/$pid/exe version; journalctl --no-pager -o cat _PID=$pid")
		t.Logf("%s:\n%s", h.name, out)
		if strings.Contains(out, "a system call is refused") || strings.Contains(out, "operation not permitted") {
			t.Errorf("the unit of %s refuses a system call", h.name)
		}
	}
}

// startHAProxy runs the packaged configuration on the workstation, under two host names.
func (l *lab) startHAProxy() {
	l.t.Helper()
	l.work(fmt.Sprintf(`echo '%s ballast.example console.example' >> .hosts
sed "s|/etc/haproxy/ballast|$PWD/plan/operator|" %s/../share/ballast/balancers/haproxy.cfg > haproxy.cfg`, gateway, l.programs))
	l.background(l.shell(l.t.Context(), "exec haproxy -db -f haproxy.cfg"))
}

// background starts a command whose context ends with the test.
func (l *lab) background(cmd *exec.Cmd) {
	l.t.Helper()
	cmd.Stderr = os.Stderr
	must(l.t, cmd.Start())
	l.t.Cleanup(func() { _ = cmd.Wait() })
}

// awaitHTTPS waits until a host name serves a caller that trusts only the given authority.
func (l *lab) awaitHTTPS(name, authority string) {
	l.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(l.work("cat " + authority)))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	l.until(name+" serves HTTPS", func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+name+":7431/readyz", nil)
		if err != nil {
			return err
		}
		response, err := transport.RoundTrip(request)
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
}

// creditFunc credits one cent to an account.
type creditFunc func(account string) error

func creditInGo(c *client.Client) creditFunc {
	return func(account string) error {
		_, err := c.Credit(context.Background(), account, 1)
		return err
	}
}

func (l *lab) creditInPython(url string) creditFunc {
	l.t.Helper()
	source, err := filepath.Abs(module + "/sdk/python/src")
	must(l.t, err)
	cmd := l.shell(l.t.Context(), `exec ${PYTHON:-python3} -Buc '
import sys, ballast
for line in sys.stdin:
    ballast.credit(line.strip(), "0.01")
    print()'`)
	cmd.Env = append(cmd.Env, "PYTHONPATH="+source, "BALLAST_URL="+url, "BALLAST_TOKEN_FILE=token",
		"BALLAST_CA=plan/operator/ca.crt", "no_proxy=*")
	in, err := cmd.StdinPipe()
	must(l.t, err)
	out, err := cmd.StdoutPipe()
	must(l.t, err)
	l.background(cmd)
	answers := bufio.NewReader(out)
	return func(account string) error {
		if _, err := fmt.Fprintln(in, account); err != nil {
			return err
		}
		_, err := answers.ReadString('\n')
		return err
	}
}

// keepCrediting makes up to 20 calls a second. The returned function stops the calls, and checks
// the balance.
func (l *lab) keepCrediting(caller string, c *client.Client, account string, credit creditFunc) func() {
	l.t.Helper()
	must(l.t, credit(account))
	acknowledged, slowest := int64(1), time.Duration(0)
	ctx, stop := context.WithCancel(l.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
			began := time.Now()
			if err := credit(account); err != nil {
				l.t.Errorf("%s: a call failed: %v", caller, err)
				return
			}
			acknowledged++
			slowest = max(slowest, time.Since(began))
		}
	})
	return func() {
		stop()
		running.Wait()
		l.t.Logf("%s: %d credits acknowledged, the slowest after %v", caller, acknowledged, slowest.Round(time.Millisecond))
		got, err := c.Account(l.ctx(), account)
		must(l.t, err)
		if got.Posted != acknowledged {
			l.t.Errorf("%s: the balance is %d, want %d", caller, got.Posted, acknowledged)
		}
	}
}
