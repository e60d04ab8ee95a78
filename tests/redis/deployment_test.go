package redis

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// deployment is a cluster as the guide sets it up: with TLS, a token, and the block of its plan.
type deployment struct {
	access
	t       testing.TB
	cluster *testcluster.Cluster
	direct  *client.Client
}

func deploy(t testing.TB, options testcluster.Options) *deployment {
	options.TLS, options.Redis = true, true
	options.Config = map[string]string{"redis_plain_writes": "all", "log_level": "info"}
	for line := range strings.Lines(guideBlock(t, "Connect")) {
		if key, value, _ := strings.Cut(line, " = "); key != "redis_address" {
			options.Config[key] = strings.Trim(value, "\"\n")
		}
	}
	d := &deployment{t: t, cluster: testcluster.Start(t, options)}
	files, err := d.cluster.Issue(tlsauth.Operator, "admin")
	must(t, err)
	d.direct = fixture.Connect(t, d.cluster, client.WithTLS(files.CA, files.Certificate, files.Key), client.WithTimeout(patience))
	await(t, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := d.direct.Operator().RaiseClusterVersion(ctx, 0)
		return err
	})
	_, err = d.direct.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	terms := client.TokenTerms{Name: "shop", Role: "writer", Expires: time.Now().Add(time.Hour)}
	token, _, err := d.direct.Operator().CreateToken(t.Context(), terms)
	must(t, err)
	d.ca, d.token = files.CA, string(token)
	for _, m := range d.cluster.Members {
		d.sentinels = append(d.sentinels, m.RedisAddress)
	}
	await(t, "all members know the token", d.cluster.WaitEqual)
	return d
}

func await(t testing.TB, what string, holds func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, testcluster.Until(ctx, what, holds))
}

// dial opens a connection with TLS and the token.
func (a access) dial(ctx context.Context, t testing.TB, address string) (*resptest.Conn, error) {
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: x509.NewCertPool()}}
	dialer.Config.RootCAs.AppendCertsFromPEM([]byte(readText(t, a.ca)))
	raw, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { raw.Close() })
	conn := resptest.Over(raw)
	_, err = conn.Do("AUTH", a.token)
	return conn, err
}

// ask sends one command on a new connection. An error's text stands for the answer.
func (a access) ask(t testing.TB, address, command string) string {
	conn, err := a.dial(t.Context(), t, address)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	answer, err := conn.Do(strings.Fields(command)...)
	if err != nil {
		return err.Error()
	}
	return answer
}

func (d *deployment) open(account string) {
	_, err := d.direct.CreateAccount(d.t.Context(), account, "usd", client.Limits{})
	must(d.t, err)
}

func (d *deployment) balance(account string) int64 {
	found, err := d.direct.Account(d.t.Context(), account)
	must(d.t, err)
	return found.GetAvailable()
}

func (d *deployment) freeze(host int) (undo func()) {
	must(d.t, d.cluster.Members[host].Pause())
	return func() { must(d.t, d.cluster.Members[host].Resume()) }
}

// cut separates a member from the others, also at the client addresses, which their doors call.
func (d *deployment) cut(host int) (undo func()) {
	victim := d.cluster.Members[host]
	for _, from := range d.cluster.Members {
		f := from.Faults()
		for _, to := range d.cluster.Members {
			if (from == victim) != (to == victim) {
				f.StallWritesTo = append(f.StallWritesTo, to.MemberAddress, to.ClientAddress, to.OperatorAddress)
			}
		}
		f.StallReadsFrom = f.StallWritesTo
		must(d.t, from.SetFaults(f))
	}
	return func() { must(d.t, d.cluster.Heal()) }
}

func (d *deployment) shutDown(host int) (undo func()) {
	must(d.t, d.cluster.Members[host].Stop(d.t.Context()))
	return func() { must(d.t, d.cluster.Members[host].Start()) }
}

// settle waits until every member follows a leader and names a master.
func (d *deployment) settle() {
	for _, m := range d.cluster.Members {
		await(d.t, m.Name+" serves", func(ctx context.Context) error {
			if status, err := m.Status(ctx); err != nil || status.GetLeader() == "" {
				return errNotYet
			}
			return contains(d.ask(d.t, m.RedisAddress, "SENTINEL masters"), "flags master")
		})
	}
}
