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

// installJavaPage compiles a page's classes and more from testdata outside the checkout, with
// copies of the jars. A block without a name is saved as ".LANGUAGE".
func installJavaPage(t *testing.T, page string, more ...string) (folder string) {
	folder = t.TempDir()
	files := map[string]string{"lib/ballastdb.jar": javaJar(t), "lib/com.google.gson.jar": gsonJar, "lib/h2.jar": "/usr/share/java/h2.jar"}
	for _, name := range more {
		files[name] = "testdata/" + name
	}
	for name, source := range files {
		content, err := os.ReadFile(source)
		must(t, err)
		write(t, folder, name, string(content))
	}
	guide, err := os.ReadFile(inRepository(t, page))
	must(t, err)
	for _, block := range javaGuideBlock.FindAllStringSubmatch(string(guide), -1) {
		write(t, folder, block[2]+"."+block[1], strings.ReplaceAll(block[3], "CREATE TABLE", "CREATE TABLE IF NOT EXISTS"))
	}
	newShell(t).run(folder, "sh", "-c", "javac -J-XX:TieredStopAtLevel=1 -cp 'lib/*' *.java")
	return folder
}

func printsWhatThePageShows(t *testing.T, folder, printed string) {
	t.Helper()
	shown, err := os.ReadFile(filepath.Join(folder, ".text"))
	must(t, err)
	if strings.TrimSpace(printed)+"\n" != string(shown) {
		t.Errorf("the page shows\n%s\nbut the program prints\n%s", shown, printed)
	}
}

// installJavaService compiles a service that is made of the guide's classes.
func installJavaService(t *testing.T) (folder string, service library) {
	folder = installJavaPage(t, "docs/guides/java.md", "Service.java")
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
	printed := newShell(t, env...).run(folder, "java", slices.Concat(quickJava[1:], []string{"-cp", ".:lib/*", "First"})...)
	printsWhatThePageShows(t, folder, printed)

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

// The guide's code charges exactly at any scale, both at once and from its table. Its feed and an
// early refund survive an outage that is longer than the client's timeout.
func TestJavaGuideAtAnyScale(t *testing.T) {
	t.Parallel()
	_, program := installJavaService(t)
	s := openShop(t, testcluster.Options{Members: 1})
	service := program.start(t, chargeTimeout, s.env...)
	must(t, service.do(call{Call: "listen"}).is(done))
	ledgers := []struct {
		name       string
		scale      uint32
		cost, left string
	}{
		{"whole", 0, "78.6", "842"},
		{"texts", 4, "0.0079", "0.0842"},
		{"finest", 18, "0.000000000000000079", "0.000000000000000842"},
	}
	for _, l := range ledgers {
		_, err := s.operator.CreateLedger(t.Context(), l.name, "USD", l.scale)
		must(t, err)
		s.open(t, l.name, l.name, 1000, 0)
		for _, job := range []string{"-now", "-later", "-failed"} {
			must(t, until(t, "the job begins", func(context.Context) error {
				return service.do(call{Call: "begin", Job: l.name + job, Account: l.name, Amount: l.cost}).is(done)
			}))
		}
		must(t, service.do(call{Call: "finish", Job: l.name + "-now", Amount: l.cost}).is(done))
		for range 2 {
			must(t, service.do(call{Call: "refund", Job: l.name + "-failed"}).is(done))
		}
	}
	must(t, until(t, "the job begins", func(context.Context) error {
		return service.do(call{Call: "begin", Job: "free", Account: "whole", Amount: "1"}).is(done)
	}))
	must(t, service.do(call{Call: "finish", Job: "free", Amount: "0.4"}).is(done)) // it is rounded to 0
	must(t, service.do(call{Call: "refund", Job: "free"}).is(done))
	must(t, service.do(call{Call: "settle"}).is(done))

	s.killAll(t)
	for _, job := range []string{"-later", "-failed"} {
		var running sync.WaitGroup
		for _, l := range ledgers {
			running.Go(func() { service.do(call{Call: "finish", Job: l.name + job, Amount: l.cost}) })
		}
		running.Wait()
	}
	must(t, s.cluster.StartAll())
	must(t, until(t, "all rows are paid", func(context.Context) error {
		must(t, service.do(call{Call: "settle"}).is(done))
		if unpaid := service.do(call{Call: "stats"}).Queued; unpaid > 0 {
			return fmt.Errorf("%d are not", unpaid)
		}
		return nil
	}))
	for _, l := range ledgers {
		s.awaitBalance(t, l.name, l.left)
	}
	last, err := s.operator.Credit(t.Context(), "whole", 1)
	must(t, err)
	must(t, until(t, "the feed has each entry once", func(context.Context) error {
		if feed := service.do(call{Call: "feed"}).Sequences; slices.Index(feed, last.GetSequence())+1 != int(last.GetSequence()) {
			return fmt.Errorf("it has %v", feed)
		}
		return nil
	}))
}

func TestJavaOnTheModulePath(t *testing.T) {
	t.Parallel()
	folder := installJavaPage(t, "docs/guides/java.md")
	first, err := os.ReadFile(filepath.Join(folder, "First.java"))
	must(t, err)
	write(t, folder, "shop/First.java", "package shop;\n"+string(first))
	write(t, folder, "shop/module-info.java", "module shop { requires io.github.ballastdb; }")
	const modules = "lib/ballastdb.jar:lib/com.google.gson.jar"
	sh := newShell(t, openShop(t, testcluster.Options{Members: 1}).env...)
	sh.run(folder, "javac", "-J-XX:TieredStopAtLevel=1", "-p", modules, "-d", "out", "shop/First.java", "shop/module-info.java")
	printed := sh.run(folder, "java", slices.Concat(quickJava[1:], []string{"-p", modules + ":out", "-m", "shop/shop.First"})...)
	printsWhatThePageShows(t, folder, printed)
}
