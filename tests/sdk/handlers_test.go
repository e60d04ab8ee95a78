package sdk

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// firstExample is the first code of a page that takes money, or its first hold.
type firstExample struct {
	name, language, page string
	// first and last are in the first and the last line of the code.
	first, last string
}

var firstExamples = []firstExample{
	{"readme_debit", "go", "README.md", "c.Debit(", "cents left"},
	{"readme_hold", "python", "README.md", "with ballast.hold(", "hold.charge("},
	{"tutorial", "python", "docs/tutorial.md", "with ballast.hold(", "{charge.amount}"},
	{"charges", "python", "docs/guides/charges.md", "with client.hold(", "hold.charge("},
	{"python_debit", "python", "docs/guides/python.md", "ballast.debit(", "print("},
	{"typescript_debit", "typescript", "docs/guides/typescript.md", "ballast.debit(", "console.log("},
	{"typescript_hold", "typescript", "docs/guides/typescript.md", "ballast.hold(", "conversation-3"},
	{"go_debit", "go", "docs/guides/go.md", "c.Debit(", "available:"},
	{"go_hold", "go", "docs/guides/go.md", "c.OpenHold(", "check(err)\n\t}"},
	{"java_hold", "java", "docs/guides/java.md", "try (Hold hold", "    }"},
}

var (
	customerOrID = regexp.MustCompile(`"(alice|heidi|order-\d|invoice-17|job-7)"`)
	takesMoney   = regexp.MustCompile(`(?m)^([\t ]*).*\.([cC]harge|[dD]ebit)\(`)
	handlerLine  = regexp.MustCompile(`(?m)^.*HANDLERS.*$`)
)

// handler returns the example as a handler of its language's server in testdata. The customer and
// the id come from the request, and the handler does its work just before it takes the money.
func (e firstExample) handler(t *testing.T) string {
	page, err := os.ReadFile(inRepository(t, e.page))
	must(t, err)
	code := regexp.MustCompile(`(?m)^.*` + regexp.QuoteMeta(e.first) + `(?s:.*?)` + regexp.QuoteMeta(e.last) + `.*$`).FindString(string(page))
	if !takesMoney.MatchString(code) {
		t.Fatalf("%s lacks the example %s", e.page, e.name)
	}
	code = customerOrID.ReplaceAllString(code, "customer")
	work := func(statement string) string { return takesMoney.ReplaceAllString(code, "${1}"+statement+"\n$0") }
	switch e.language {
	case "python":
		indented := "    " + strings.ReplaceAll(work("work(customer)"), "\n", "\n    ")
		return fmt.Sprintf("@handler\ndef %s(customer, job, max_minutes):\n%s\n", e.name, indented)
	case "typescript":
		return fmt.Sprintf("handlers.%s = async (customer) => {\n%s\n};\n", e.name, work("await work(customer);"))
	case "java":
		return fmt.Sprintf("handlers.put(%q, customer -> {\n%s\n});\n", e.name, work("work(customer);"))
	}
	return fmt.Sprintf("handlers[%q] = func(ctx context.Context, customer string) {\n%s\n}\n", e.name, work("work(customer)"))
}

// serveFirstExamples starts a web server for each language, and returns their addresses.
func serveFirstExamples(t *testing.T, env []string) map[string]string {
	dependOn(t, "tests/sdk/testdata")
	folder, addresses := t.TempDir(), map[string]string{}
	in := func(name string) string { return filepath.Join(folder, name) }
	files := map[string]string{"python": "handlers.py", "typescript": "handlers.mjs", "java": "Handlers.java", "go": "handlers.go"}
	for language, file := range files {
		var handlers strings.Builder
		for _, e := range firstExamples {
			if e.language == language {
				handlers.WriteString(e.handler(t))
			}
		}
		server, err := os.ReadFile(filepath.Join("testdata", file+".txt"))
		must(t, err)
		write(t, folder, file, handlerLine.ReplaceAllLiteralString(string(server), handlers.String()))
	}
	newShell(t).run(inRepository(t, "."), "go", "build", "-o", in("handlers"), in("handlers.go"))
	must(t, os.Mkdir(in("node_modules"), 0o700))
	must(t, os.Symlink(typeScript(t), in("node_modules/ballastdb")))
	for language, command := range map[string][]string{
		"python":     {python(t, "flask"), in("handlers.py")},
		"typescript": {"node", in("handlers.mjs")},
		"java":       slices.Concat(quickJava, []string{"-cp", javaJar(t) + ":" + gsonJar, in("Handlers.java")}),
		"go":         {in("handlers")},
	} {
		addresses[language] = freeAddress(t)
		_, port, _ := strings.Cut(addresses[language], ":")
		own := []string{"PORT=" + port, "PYTHONPATH=" + inRepository(t, "sdk/python/src"), "PYTHONDONTWRITEBYTECODE=1"}
		fixture.Start(t, childproc.Spec{Path: command[0], Args: command[1:], Env: slices.Concat(os.Environ(), env, own)})
	}
	for _, address := range addresses {
		awaitListener(t, address)
	}
	return addresses
}

// visit is one customer's request to an example.
type visit struct {
	firstExample
	customer string
	answered bool
}

func (v *visit) request(ctx context.Context, address string) {
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+"/"+v.name+"/"+v.customer, nil) // the URL is valid
	if response, err := http.DefaultClient.Do(request); err == nil {
		v.answered = response.StatusCode == http.StatusOK
		_ = response.Body.Close() // it was only read
	}
}

// TestWhoGetsAnAnswerPays runs the manual's first examples in web handlers, with default options,
// through an outage of a minute. No charge is on its way when the cluster dies, so exactly the
// customers who get an answer must pay.
func TestWhoGetsAnAnswerPays(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const outage, visitors = time.Minute, 3
	s := openShop(t, testcluster.Options{Members: 1})
	_, err := s.operator.NameCode(t.Context(), "usd", 1, "chat")
	must(t, err)
	working, down := make(chan struct{}, visitors*len(firstExamples)), make(chan struct{})
	work := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/interrupted") {
			working <- struct{}{}
			select {
			case <-down:
			case <-t.Context().Done():
			}
		}
	}))
	t.Cleanup(work.Close)
	addresses := serveFirstExamples(t, append(s.env, "WORK="+work.URL+"/"))
	phases, visits := []string{"before", "interrupted", "during", "after"}, map[string][]*visit{}
	for _, phase := range phases {
		for i := range visitors * len(firstExamples) {
			v := &visit{firstExample: firstExamples[i/visitors], customer: fmt.Sprint(phase, "-", i)}
			s.open(t, v.customer, "usd", 10_00, 0)
			visits[phase] = append(visits[phase], v)
		}
	}
	var requests sync.WaitGroup
	begin := func(phase string) {
		for _, v := range visits[phase] {
			requests.Go(func() { v.request(t.Context(), addresses[v.language]) })
		}
	}

	begin("before")
	requests.Wait()
	begin("interrupted")
	for range visits["interrupted"] {
		select {
		case <-working:
		case <-time.After(patience):
			t.Fatal("a handler has not begun its work")
		}
	}
	s.killAll(t)
	close(down)
	begin("during")
	time.Sleep(outage)
	must(t, s.cluster.StartAll())
	requests.Wait()
	s.awaitBalance(t, visits["after"][0].customer, "10.00")
	begin("after")
	requests.Wait()
	time.Sleep(idleTime) // nothing shows that a client has stopped sending a charge
	for _, phase := range phases {
		s.countWhoPaid(t, phase, visits[phase])
	}
}

func (s *shop) countWhoPaid(t *testing.T, phase string, visits []*visit) {
	answered, paid := map[string]int{}, map[string]int{}
	for _, v := range visits {
		account, err := s.operator.Account(t.Context(), v.customer)
		must(t, err)
		hasPaid := account.GetPosted() < 10_00
		if hasPaid != v.answered || !v.answered && (phase == "before" || phase == "after") {
			t.Errorf("%s at %s: answered %v, paid %v", v.customer, v.name, v.answered, hasPaid)
		}
		if v.answered {
			answered[v.name]++
		}
		if hasPaid {
			paid[v.name]++
		}
	}
	for _, e := range firstExamples {
		t.Logf("%-11s %-16s %d answered, %d paid", phase, e.name, answered[e.name], paid[e.name])
	}
}
