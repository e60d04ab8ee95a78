package redis

import (
	"context"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// The guide's connections pay on when the old secret ends. They also need the new secret for the
// Sentinels, so each member is then shut down in turn.
func TestGuideConnectionsSurviveARenewedToken(t *testing.T) {
	slow.Test(t)
	const overlap = 8 * time.Second
	d := deploy(t, testcluster.Options{})
	d.tokenFile = filepath.Join(t.TempDir(), "token")
	var payers []*payer
	for _, library := range guideClients {
		d.open(library)
		payers = append(payers, startPayer(t, library, d.connectBriefly(library, overlap/4), true))
	}
	awaitPayments(t, payers)

	old := d.access
	renewal := client.TokenRenewal{Name: "shop", Expires: time.Now().Add(time.Hour), OldExpires: time.Now().Add(overlap)}
	token, _, err := d.direct.Operator().RenewToken(t.Context(), renewal)
	must(t, err)
	d.token = string(token)
	d.saveToken(t)
	for _, address := range d.sentinels {
		await(t, "the old secret has ended", func(context.Context) error {
			return contains(old.ask(t, address, "GET balance:ioredis"), "NOAUTH")
		})
	}
	awaitPayments(t, payers)
	for _, p := range payers {
		if seen := p.seen(); contains(seen.lastError, "expired") == nil {
			t.Errorf("%s has failed a payment: %s", p.account, seen.lastError)
		}
	}
	for host := range d.sentinels {
		d.settle()
		undo := d.shutDown(host)
		awaitPayments(t, payers)
		undo()
	}
	d.checkBooks(payers)
}

// connectBriefly is connect with a shorter life for the connections of go-redis.
func (d *deployment) connectBriefly(library string, lifetime time.Duration) sender {
	if library != "go-redis" {
		return d.connect(d.t, library, true)
	}
	options := d.goRedisOptions(d.t, true)
	options.ConnMaxLifetime = min(options.ConnMaxLifetime, lifetime)
	return goRedisSender(d.t, redis.NewFailoverClient(options))
}

// By default, redis-py 8 waits 5 s for a connection, whatever its socket_timeout is.
func TestGuideLimitsTheConnectsOfRedisPy(t *testing.T) {
	for _, pattern := range []string{`"socket_connect_timeout": ([\d.]+)`, `socket_connect_timeout=([\d.]+)`} {
		if seconds, err := strconv.ParseFloat(fromGuide(t, pattern), 64); err != nil || seconds > 1 {
			t.Errorf("%s: redis-py would wait %v s for a silent member (%v)", pattern, seconds, err)
		}
	}
}
