//go:build lab

package lab

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/docblocks"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/wait"
)

const (
	allMembers = "a.example:7401,b.example:7401,c.example:7401"
	// firstKey is the bucket's key in the stolen plan, and firstSecret its secret.
	firstKey, firstSecret = "first-key", "first-secret"
	certifyShop           = "ballast certs issue --ca-dir plan/authority --out next --client shop --role writer; " +
		"mv next/shop.* shop; rm -r next\n"
	trustPlan    = "cp plan/operator/ca.crt shop/next; mv shop/next shop/ca.crt\n"
	acceptNewest = "for w in topup webhook; do tail -n 1 plan/secrets/$w > shop/next; mv shop/next shop/$w; done\n"
)

// TestApplyWithAStolenPlan follows the runbook under load, with an encrypted archive, two sinks and
// a top-up worker. No call may fail. Each secret of the old plan works before, and none afterwards.
func TestApplyWithAStolenPlan(t *testing.T) {
	l := openWithSSH(t)
	co := l.openCompany()
	co.secrets = "shop"
	secondKey, secondSecret := os.Getenv("S3_KEY"), os.Getenv("S3_SECRET")
	co.store.AddKey(t, firstKey, firstSecret)
	l.describeWorkers(firstKey, firstSecret, os.Getenv("DB_PASSWORD"), "first.agekey")
	l.succeeds(planByName+" --workers workers.toml; mkdir shop; "+certifyShop+trustPlan+acceptNewest+apply+withPackage+asNew, examined)
	l.work(operator + "ballast token create gateway --role writer > shop/token")
	shop := l.caller(client.WithTLS(l.file("shop/ca.crt"), l.file("shop/shop.crt"), l.file("shop/shop.key")))
	l.prepareAccounts(shop)
	customers, stopGateway := l.signUp(shop), l.startGateway()
	co.worksGoOn(shop)

	copied := co.copyPlan()
	copied.check(true)

	text, err := os.ReadFile(module + "/docs/runbooks/secrets-exposed.md")
	must(t, err)
	blocks := docblocks.Of(string(text))
	restart, addSecrets, removeSecrets, applyWorkers := blocks[0].Text, blocks[1].Text, blocks[2].Text, blocks[3].Text

	// Each step of the authority is followed by the same step for the callers.
	authority := strings.Split(l.blockOf("operating/certificates.md"), "# Step")
	l.succeeds("#"+authority[1]+trustPlan, examined)
	stopFormer := stopGateway // a caller with a token reads the authorities only at its start
	stopGateway = l.startGateway()
	credits := stopFormer()
	l.succeeds("#"+authority[2]+certifyShop, examined)
	l.succeeds("#"+authority[3]+trustPlan, examined)
	for _, h := range l.hosts {
		l.succeeds(strings.NewReplacer("node-1", h.name, "a.example", nameOf(h.number)).Replace(restart))
	}

	l.succeeds(operator+"ballast token list", "forgotten")
	l.succeeds(operator + "ballast token revoke forgotten")

	l.succeeds(addSecrets+acceptNewest, examined)
	l.succeeds(removeSecrets, examined)

	const password = "second password"
	pgtest.Do(t, co.database, "ALTER ROLE ballast PASSWORD '"+password+"'")
	changed := time.Now().UTC().Format(time.RFC3339Nano)
	l.describeWorkers(secondKey, secondSecret, password, "second.agekey")
	l.succeeds(applyWorkers, examined)
	co.store.DeleteKey(t, firstKey)
	pgtest.Do(t, co.database,
		"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'ballast' AND backend_start < '"+changed+"'")
	l.succeeds(apply, "nothing to do")

	l.succeeds(operator + "ballast token renew gateway --overlap 30s > shop/next; mv shop/next shop/token")

	copied.check(false)
	co.worksGoOn(shop)
	customers.stop()
	t.Logf("%d credits with a token were acknowledged", credits+stopGateway())
	co.checkBooks(shop, customers)
	l.succeeds(co.archive("verify") + " --identity second.agekey")
}

func (l *lab) file(name string) string { return filepath.Join(l.workstation, name) }

func (l *lab) caller(credentials client.Option) *client.Client {
	l.t.Helper()
	c, err := client.New([]string{allMembers}, credentials)
	must(l.t, err)
	l.t.Cleanup(func() { must(l.t, c.Close()) })
	return c
}

// describeWorkers writes the manual's workers.toml with these credentials. It encrypts the archive
// to a new identity, and gives the trial restore all identities so far.
func (l *lab) describeWorkers(key, secret, password, identityFile string) {
	l.t.Helper()
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // the kind of key that the manual makes
	must(l.t, err)
	must(l.t, os.WriteFile(l.file(identityFile), []byte(identity.String()+"\n"), 0o600))
	l.t.Setenv("S3_KEY", key)
	l.t.Setenv("S3_SECRET", secret)
	l.t.Setenv("DB_PASSWORD", password)
	l.work(strings.Replace(l.page()[0].Text, "--keep 14d", "--keep 14d --encrypt-to "+identity.Recipient().String(), 1) +
		`echo "[trial-restore]
files = [$(printf '"%s",' *.agekey)]
flags = '$(printf ' --identity %s' *.agekey)'" >> workers.toml`)
}

// startGateway starts a caller that has a token. No call may fail. stop returns how many it made.
func (l *lab) startGateway() (stop func() int) {
	c := l.caller(client.WithTokenFile(l.file("shop/ca.crt"), l.file("shop/token")))
	ctx, cancel := context.WithCancel(l.t.Context())
	var running sync.WaitGroup
	calls := 0
	running.Go(func() {
		for ; wait.For(ctx, 100*time.Millisecond) == nil; calls++ {
			// The amount keeps this balance apart from those of the customers.
			if _, err := c.Credit(context.WithoutCancel(ctx), account(0), 1000); err != nil {
				l.t.Errorf("a call with a token failed: %v", err)
				return
			}
		}
	})
	stop = func() int {
		cancel()
		running.Wait()
		return calls
	}
	l.t.Cleanup(func() { stop() })
	return stop
}
