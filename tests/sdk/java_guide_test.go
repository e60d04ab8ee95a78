package sdk

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var javaGuideBlock = regexp.MustCompile("(?ms)^```(\\w+)\n(?:// (\\w+)\\.java\n)?(.*?)^```\n")

// installJavaService compiles the guide's classes and a service outside the checkout, with copies
// of the jars. A block without a name is saved as ".LANGUAGE".
func installJavaService(t *testing.T) (folder string, service library) {
	folder = t.TempDir()
	for name, source := range map[string]string{
		"lib/ballastdb.jar": javaJar(t), "lib/gson.jar": gsonJar, "lib/h2.jar": "/usr/share/java/h2.jar",
		"Service.java": "testdata/Service.java",
	} {
		content, err := os.ReadFile(source)
		must(t, err)
		write(t, folder, name, string(content))
	}
	guide, err := os.ReadFile(inRepository(t, "docs/guides/java.md"))
	must(t, err)
	for _, block := range javaGuideBlock.FindAllStringSubmatch(string(guide), -1) {
		write(t, folder, block[2]+"."+block[1], strings.Replace(block[3], "CREATE TABLE", "CREATE TABLE IF NOT EXISTS", 1))
	}
	newShell(t).run(folder, "sh", "-c", "javac -J-XX:TieredStopAtLevel=1 -cp 'lib/*' *.java")
	return folder, library{
		command: slices.Concat(quickJava, []string{"-cp", folder + ":" + folder + "/lib/*", "Service"}),
		env:     []string{fmt.Sprintf("DATABASE=jdbc:h2:%[1]s/shop;WRITE_DELAY=0;INIT=RUNSCRIPT FROM '%[1]s/.sql'", folder)},
	}
}

func TestJavaGuide(t *testing.T) {
	t.Parallel()
	folder, program := installJavaService(t)
	s := openShop(t, testcluster.Options{Members: 1})
	env := append([]string{"BALLAST_WEBHOOK_SECRET=whsec_" + strings.Repeat("k", 32)}, s.env...)
	shown, err := os.ReadFile(filepath.Join(folder, ".text"))
	must(t, err)
	printed := newShell(t, env...).run(folder, "java", slices.Concat(quickJava[1:], []string{"-cp", ".:lib/*", "First"})...)
	if printed+"\n" != string(shown) {
		t.Errorf("the guide shows\n%s\nbut the program prints\n%s", shown, printed)
	}

	service := program.start(t, patience, env...)
	listening := service.do(call{Call: "listen"})
	must(t, listening.is(done))
	ballast := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
	sink := exec.CommandContext(t.Context(), ballast, "sink", "webhook", "--name", "shop", "--url", listening.Message, "--kind", "credit")
	sink.Env, sink.Stderr = append(sink.Environ(), env...), t.Output()
	must(t, sink.Start())
	t.Cleanup(func() { _ = sink.Wait() }) // the test's context has killed it
	must(t, until(t, "a credit comes in the feed and as a webhook", func(ctx context.Context) error {
		if _, err := s.operator.Credit(ctx, "alice", 1); err != nil { // the sink begins at the newest entry
			return err
		}
		hooks, feed := service.do(call{Call: "webhooks"}).Sequences, service.do(call{Call: "feed"}).Sequences
		if len(hooks) == 0 || !slices.Contains(feed, hooks[0]) || feed[0] != 1 {
			return fmt.Errorf("the webhooks are %v, and the feed is %v", hooks, feed)
		}
		return nil
	}))

	// Delivered work is charged even if its row cannot be stored.
	s.open(t, "ann", "usd", 1_00, 0)
	must(t, service.do(call{Call: "begin", Job: "job", Account: "ann", Amount: "1.00"}).is(done))
	must(t, service.do(call{Call: "lose the table"}).is(done))
	if a := service.do(call{Call: "finish", Job: "job", Amount: "0.40"}); !strings.Contains(a.Message, "INSERT") {
		t.Errorf("the job ends with %q, not with the database's error", a.Message)
	}
	s.awaitBalance(t, "ann", "0.60")
}

// TestJavaService ends half of its jobs while the leader is frozen, and the others while all
// members are down. The service is then killed, so only its table knows these charges.
func TestJavaService(t *testing.T) {
	t.Parallel()
	_, program := installJavaService(t)
	s := openShop(t, testcluster.Options{TLS: true})
	s.open(t, "ann", "usd", 100_00, 0)
	leader, urls := (&bank{cluster: s.cluster}).leader(t)
	terms := client.TokenTerms{Name: "service", Role: "charger", Ledgers: []string{"usd"}, Expires: time.Now().Add(time.Hour)}
	token, _, err := s.operator.Operator().CreateToken(t.Context(), terms)
	must(t, err)
	env := slices.Concat(s.env, []string{"BALLAST_URL=" + urls, "BALLAST_TOKEN=" + string(token)})
	p := &play{t: t, shop: s, account: "ann", worker: program.start(t, chargeTimeout, env...)}
	var jobs []string
	for letter := 'а'; len(jobs) < 24; letter++ { // the ids differ only in a Cyrillic letter
		job := "job-" + string(letter)
		jobs = append(jobs, job)
		must(t, until(t, "the job begins", func(context.Context) error {
			return p.worker.do(call{Call: "begin", Job: p.id(job), Account: p.account, Amount: "1.00"}).is(done)
		}))
	}
	finish := func(jobs []string) {
		var running sync.WaitGroup
		for _, job := range jobs {
			running.Go(func() {
				if err := p.worker.do(call{Call: "finish", Job: p.id(job), Amount: "0.401"}).is(done); err != nil {
					t.Error(err)
				}
			})
		}
		running.Wait()
	}
	settle := func() {
		must(t, until(t, "all rows are paid", func(context.Context) error {
			p.expect(call{Call: "settle"}, done)
			if unpaid := p.expect(call{Call: "stats"}, done).Queued; unpaid > 0 {
				return fmt.Errorf("%d are not", unpaid)
			}
			return nil
		}))
	}

	must(t, leader.Pause())
	finish(jobs[:12])
	t.Logf("with the leader frozen, %d of 12 charges were left pending", p.stats().Queued)
	settle()
	must(t, leader.Resume())
	s.killAll(t)
	finish(jobs[12:])
	p.equal("pending charges", p.stats().Queued, 12)
	p.worker.kill(t)
	p.worker = program.start(t, chargeTimeout, env...)
	must(t, s.cluster.StartAll())
	settle()

	s.awaitBalance(t, p.account, "90.40")
	for _, job := range jobs {
		p.equal("the charge of "+job, int(p.entry(job+"/charge").GetAmount()), 40)
	}
	p.equal("voided holds", p.entries(ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED), 0)
}
