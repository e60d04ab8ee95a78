package sdk

import (
	"archive/zip"
	"bufio"
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// manager is a package manager that testing.md has a row for.
type manager struct {
	name, row string
	// commands has the files in managers/node_modules, by the names under which they go on PATH.
	commands map[string]string
	// runtime runs a program of the project.
	runtime string
}

var nodeManagers = []manager{
	{"npm-11", "npm 11 and 12", map[string]string{"npm": "npm-11/bin/npm-cli.js", "npx": "npm-11/bin/npx-cli.js"}, "node"},
	{"npm-12", "npm 11 and 12", map[string]string{"npm": "npm-12/bin/npm-cli.js", "npx": "npm-12/bin/npx-cli.js"}, "node"},
	{"pnpm", "pnpm", map[string]string{"pnpm": "@pnpm/exe.*/pnpm"}, "node"},
	{"yarn", "Yarn 4", map[string]string{"yarn": "@yarnpkg/cli-dist/bin/yarn.js"}, "yarn node"},
	{"bun", "Bun", map[string]string{"bun": "@oven/bun-*/bin/bun"}, "bun"},
}

const usersPythonProgram = `
import ballast, ballast.testing

with ballast.testing.Cluster() as cluster:
    print(ballast.Ballast(cluster.url).create_ledger("usd", "USD", 2).result)
`

// TestPackageManagers follows testing.md with each package manager. A server on loopback has the
// release, and is also the only registry.
func TestPackageManagers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	modules := inRepository(t, "tests/sdk/managers/node_modules")
	if _, err := os.Stat(modules); err != nil {
		t.Skip("This needs: npm ci --ignore-scripts --prefix tests/sdk/managers")
	}
	base, dist, sh := python(t, "httptools", "pip", "hatchling", "build"), packPrograms(t), withoutPrograms(t)
	sh.run(typeScript(t), "npm", "pack", "--ignore-scripts", "--pack-destination", dist)
	sh.run(dist, base, "-m", "build", "--no-isolation", "--wheel", "--outdir", dist, inRepository(t, "sdk/python"))
	addEmptyWheel(t, dist, "anyio", "4.0.0")
	addEmptyWheel(t, dist, "httptools", "0.7.1")
	release := httptest.NewServer(http.FileServer(http.Dir(dist)))
	t.Cleanup(release.Close)

	for _, m := range nodeManagers {
		t.Run(m.name, func(t *testing.T) {
			p := newProject(t, release.URL, m.link(t, modules))
			write(t, p.folder, "package.json", blockOfManual(t, "optionalDependencies", release.URL))
			p.follow(m.row)
			write(t, p.folder, "pay.mjs", usersNodeProgram)
			if said := p.do(m.runtime + " pay.mjs"); !strings.HasSuffix(said, "4.60") {
				t.Errorf("alice has %s, want 4.60", said)
			}
		})
	}
	t.Run("the agent example with npm-12", func(t *testing.T) {
		p, example := newProject(t, release.URL, nodeManagers[1].link(t, modules)), inRepository(t, "examples/agent-typescript")
		p.run(example, "cp", ".npmrc", p.folder)
		write(t, p.folder, "package.json", "{}") // its other dependencies would need a registry
		commands := regexp.MustCompile("(?s)```sh\nrelease=\\S+\n(.*?)npm start").FindStringSubmatch(p.run(example, "cat", "README.md"))
		p.do("release=" + release.URL + "\n" + commands[1])
		p.startCluster("npx --no-install ballast dev")
	})
	for _, row := range []string{"pip", "uv"} {
		t.Run(row, func(t *testing.T) {
			if _, err := exec.LookPath(row); err != nil && row == "uv" {
				t.Skip("This needs uv.")
			}
			p := newProject(t, release.URL, ".venv/bin")
			p.run(p.folder, base, "-m", "venv", "--system-site-packages", ".venv")
			write(t, p.folder, "pyproject.toml", "[project]\nname = 'shop'\nversion = '1'\nrequires-python = '>=3.10'\n")
			write(t, p.folder, "requirements.txt", blockOfManual(t, "platform_machine", release.URL))
			p.follow(row)
			write(t, p.folder, "pay.py", usersPythonProgram)
			if said := p.do("python pay.py"); said != "applied" {
				t.Errorf("the library says %q", said)
			}
		})
	}
}

// link returns a folder with the manager's commands.
func (m manager) link(t *testing.T, modules string) string {
	folder := t.TempDir()
	for name, pattern := range m.commands {
		files, err := filepath.Glob(filepath.Join(modules, pattern))
		if must(t, err); len(files) == 0 {
			t.Fatalf("%s has no %s", modules, pattern)
		}
		must(t, os.Symlink(files[0], filepath.Join(folder, name)))
	}
	return folder
}

// addEmptyWheel puts a wheel without code into the registry. The environments get the code from the
// Python that they are made of.
func addEmptyWheel(t *testing.T, dist, project, version string) {
	prefix := project + "-" + version
	var wheel bytes.Buffer
	archive := zip.NewWriter(&wheel)
	for name, text := range map[string]string{
		"METADATA": "Metadata-Version: 2.1\nName: " + project + "\nVersion: " + version + "\n",
		"WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
		"RECORD":   "",
	} {
		file, err := archive.Create(prefix + ".dist-info/" + name)
		must(t, err)
		_, err = file.Write([]byte(text))
		must(t, err)
	}
	must(t, archive.Close())
	write(t, dist, "simple/"+project+"/"+prefix+"-py3-none-any.whl", wheel.String())
}

// project is a user's folder. Its shell has an empty home, no settings but the registry, and no
// ballast on PATH.
type project struct {
	shell
	folder string
}

func newProject(t *testing.T, registry string, firstOnPath ...string) project {
	p := project{withoutPrograms(t), t.TempDir()}
	path := strings.TrimPrefix(p.env[len(p.env)-1], "PATH=")
	for _, folder := range slices.Backward(firstOnPath) {
		if !filepath.IsAbs(folder) {
			folder = filepath.Join(p.folder, folder)
		}
		path = folder + ":" + path
	}
	p.env = []string{
		"PATH=" + path, "HOME=" + t.TempDir(), "BALLAST_DEV_STOP_ON_EOF=1", "DO_NOT_TRACK=1",
		"npm_config_registry=" + registry, "npm_config_audit=false", "npm_config_update_notifier=false",
		"pnpm_config_registry=" + registry, "pnpm_config_update_notifier=false",
		"YARN_NPM_REGISTRY_SERVER=" + registry, "YARN_UNSAFE_HTTP_WHITELIST=127.0.0.1", "YARN_ENABLE_TELEMETRY=0",
		"PIP_INDEX_URL=" + registry + "/simple", "PIP_DISABLE_PIP_VERSION_CHECK=1",
		"UV_DEFAULT_INDEX=" + registry + "/simple", "UV_PYTHON_DOWNLOADS=never",
	}
	return p
}

func (p project) do(commands string) string {
	p.t.Helper()
	return p.run(p.folder, "sh", "-ec", commands)
}

// follow applies the setting of a row of testing.md, and runs the row's two commands.
func (p project) follow(row string) {
	pattern := regexp.MustCompile(`(?m)^\| ` + row + " \\|(?: `(.+)` in `(.+)`)? \\| `(.+)` \\| `(.+)` \\|$")
	cells := pattern.FindStringSubmatch(p.run(inRepository(p.t, "."), "cat", "docs/recipes/testing.md"))
	if cells == nil {
		p.t.Fatalf("testing.md has no row for %s", row)
	}
	setting, file, install, start := cells[1], cells[2], cells[3], cells[4]
	if setting != "" {
		write(p.t, p.folder, file, setting+"\n")
	}
	p.t.Log("version", p.do(strings.Fields(install)[0]+" --version"))
	p.do(install)
	p.startCluster(start)
}

// startCluster runs a command that starts a cluster, and stops the cluster when it is ready.
func (p project) startCluster(start string) {
	command := exec.CommandContext(p.t.Context(), "sh", "-c", start+" --temp --port 0 --nodes 1 -o json")
	var messages bytes.Buffer
	command.Dir, command.Env, command.Stderr = p.folder, p.env, &messages
	input, err := command.StdinPipe()
	must(p.t, err)
	output, err := command.StdoutPipe()
	must(p.t, err)
	must(p.t, command.Start())
	ready, _ := bufio.NewReader(output).ReadString('\n')
	must(p.t, input.Close())
	if err := command.Wait(); err != nil || !strings.Contains(ready, `"endpoints"`) {
		p.t.Fatalf("%s printed %q, and ended with %v\n%s", start, ready, err, &messages)
	}
}
