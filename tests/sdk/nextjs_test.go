package sdk

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

func TestNextJSShowsTheCurrentBalance(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, test := range []struct {
		version         string
		cacheComponents bool
	}{{"14", false}, {"16", false}, {"16", true}} {
		t.Run(fmt.Sprintf("%s, cacheComponents %v", test.version, test.cacheComponents), func(t *testing.T) {
			project := newNextProject(t, test.version)
			s := openShop(t, testcluster.Options{Members: 1, TLS: true})
			s.open(t, "ann", "usd", 10_00, 0)
			url := startNext(t, project, append(s.env, fmt.Sprint("CACHE_COMPONENTS=", test.cacheComponents)))
			for _, want := range []string{"9.00", "8.00"} {
				for _, path := range []string{"/pay", "/", "/balance/ann"} {
					if page := readPage(t, url+path); !strings.Contains(page, want+" is available") {
						t.Errorf("%s does not show %s: %.600s", path, want, page)
					}
				}
			}
		})
	}
}

// newNextProject copies the app and the library to a folder below an installation of Next.js, whose
// bundler follows no link out of its root.
func newNextProject(t *testing.T, version string) string {
	installed := inRepository(t, "tests/sdk/nextjs/"+version)
	if _, err := os.Stat(filepath.Join(installed, "node_modules")); err != nil {
		t.Skip("This needs: npm ci --prefix tests/sdk/nextjs/" + version)
	}
	library, project := typeScript(t), filepath.Join(installed, fmt.Sprint(".shop-", os.Getpid()))
	t.Cleanup(func() { must(t, os.RemoveAll(project)) })
	must(t, os.CopyFS(project, os.DirFS("nextjs/shop")))
	must(t, os.CopyFS(filepath.Join(project, "node_modules/ballastdb/dist"), os.DirFS(filepath.Join(library, "dist"))))
	manifest, err := os.ReadFile(filepath.Join(library, "package.json"))
	must(t, err)
	write(t, project, "node_modules/ballastdb/package.json", string(manifest))
	return project
}

// startNext builds a project, serves it until the test ends, and returns its URL.
func startNext(t *testing.T, project string, env []string) string {
	const next = "../node_modules/next/dist/bin/next"
	sh := shell{t, append(append(os.Environ(), env...), "NEXT_TELEMETRY_DISABLED=1", "NEXT_IGNORE_INCORRECT_LOCKFILE=1")}
	t.Log(sh.run(project, "node", next, "build"))
	address := freeAddress(t)
	host, port, _ := strings.Cut(address, ":")
	server := exec.CommandContext(t.Context(), "node", next, "start", "-H", host, "-p", port)
	server.Dir = project
	server.Env = sh.env
	server.Stderr = t.Output()
	must(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the test's context has killed it
	awaitListener(t, address)
	return "http://" + address
}

func readPage(t *testing.T, url string) string {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must(t, err)
	response, err := (&http.Client{Timeout: patience}).Do(request)
	must(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	must(t, err)
	return string(page)
}
