//go:build lab

package lab

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/docblocks"
)

// TestWholeGuide types the guide with all its workers. Then each host loses its power in turn,
// under load, and everything must arrive while that host is still off.
func TestWholeGuide(t *testing.T) {
	l := open(t)
	co := l.openCompany()
	l.furnish()
	l.countCommands(l.page())
	l.carryOut(l.page())
	l.checkSecrets()
	before := l.processes()
	l.repeat()
	if after := l.processes(); after != before {
		t.Errorf("a repeat has restarted something:\n%s\n%s", before, after)
	}

	c := l.connect()
	l.prepareAccounts(c)
	load := l.signUp(c)
	goesOn := func() {
		wanted := co.charged() + 100 // more than can have been open before
		l.until("cards are charged", func(context.Context) error {
			if n := co.charged(); n < wanted {
				return fmt.Errorf("%d of %d", n, wanted)
			}
			return nil
		})
		co.awaitEntries(l.entries(c))
	}
	goesOn()
	for _, h := range l.hosts {
		t.Logf("%s loses its power; %s leads; active: %v", h.name, l.leader(c, l.hosts...).name, l.activeWorkers(nil))
		cut := time.Now()
		must(t, h.freeze(l.ctx()))
		must(t, h.powerCut(l.ctx()))
		goesOn()
		active := l.activeWorkers(h)
		t.Logf("all goes on without it after %v; active: %v", time.Since(cut).Round(time.Second), active)
		l.boot(h)
	}
	l.leader(c, l.hosts...)
	l.activeWorkers(nil)
	load.stop()
	co.checkBooks(c, load)
	l.until("the trial restore has run by itself", func(context.Context) error {
		if out := l.work(co.archive("list")); !strings.Contains(out, "verified at") {
			return fmt.Errorf("the archive says %s", out)
		}
		return nil
	})
	t.Logf("\n%s\n%s", l.work(co.archive("verify")), l.work(l.ballast("status")))

	// Even without the plan's own record, the archive shows that the cluster existed.
	l.rebuild(l.hosts...)
	l.work("rm plan/formed.json")
	l.refusesToForm("the archive has a cluster")
	l.on(l.hosts[0], `export AWS_ENDPOINT_URL=https://10.77.0.254:9000 AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s
runuser -u ballast -- ballastd restore s3://ballast/bank --config /etc/ballast/ballastd.toml`, os.Getenv("S3_KEY"), os.Getenv("S3_SECRET"))
	l.leader(c, l.hosts...)
	if got, err := c.Account(l.ctx(), load.names[len(load.names)-1]); err != nil || got.Posted != threshold-spent+topUp {
		t.Errorf("after the restore, the last customer has %v, %v", got, err)
	}
}

// countCommands counts a command once for each machine on which it is typed.
func (l *lab) countCommands(blocks []docblocks.Block) {
	l.t.Helper()
	count := 0
	for _, block := range blocks {
		commands := regexp.MustCompile(`(?s)<<TOML\n.*?\nTOML`).ReplaceAllString(block.Text, "")
		if regexp.MustCompile("[;&|(`]|\\bdone\\b").MatchString(commands) {
			l.t.Fatalf("a line or a loop hides several commands:\n%s", commands)
		}
		count += strings.Count(commands, "\n") * len(block.Places)
	}
	l.t.Logf("the guide has %d commands", count)
	if count > 12 {
		l.t.Error("it may have 12")
	}
}

// processes returns the process ids of all members and workers.
func (l *lab) processes() (all string) {
	l.t.Helper()
	for _, h := range l.hosts {
		all += l.on(h, "pgrep -a -P 1 ballast")
	}
	return all
}

// checkSecrets checks that each service runs as its own user, who can read only its own files.
func (l *lab) checkSecrets() {
	l.t.Helper()
	for _, h := range l.hosts {
		wrong := l.on(h, `cd /
for own in /etc/ballast*; do
  user=${own#/etc/}
  pgrep -u $user ballast > /dev/null || echo nothing runs as $user
  for file in $(find /etc/ballast* /var/lib/ballast -maxdepth 2 -type f); do
    [[ $file == */$user/* ]] || ! runuser -u $user -- test -r $file || echo $user can read $file
  done
done`)
		if wrong != "" {
			l.t.Errorf("%s: %s", h.name, wrong)
		}
	}
}

// activeWorkers waits until each kind of worker is active on a host that is not off, and returns
// those hosts. If none is off, each must also have its second process.
func (l *lab) activeWorkers(off *host) (active map[string][]string) {
	l.t.Helper()
	l.until("status shows all workers", func(ctx context.Context) error {
		out, _ := l.shell(ctx, l.ballast("status -o json")).Output() // a missing member changes the exit code
		var status struct {
			Workers []map[string]any `json:"workers"`
		}
		if err := json.Unmarshal(out, &status); err != nil {
			return err
		}
		active = map[string][]string{}
		for _, w := range status.Workers {
			if kind := fmt.Sprint(w["kind"]); w["state"] == "active" && (off == nil || w["host"] != off.name) {
				active[kind] = append(active[kind], fmt.Sprint(w["host"]))
			}
		}
		if len(active) != 5 || off == nil && len(status.Workers) != 12 {
			return fmt.Errorf("it shows %v", status.Workers)
		}
		return nil
	})
	return active
}
