package sdk

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	codeBlock = regexp.MustCompile("(?ms)(?:Save this as `([\\w.]+)`:\n\n)?^```(python|js|ts)\n(.*?)^```\n")
	fileName  = regexp.MustCompile(`^(?:#|//) ([\w.]+\.(?:py|mjs))\n`)
	notAName  = regexp.MustCompile(`\W`)
)

// saveExamples writes the manual's examples in some languages into a folder for each page, where
// they can import each other. An example without a name is named after its line. It returns the
// files.
func saveExamples(t *testing.T, root string, extensions map[string]string) (files []string) {
	pages := []string{"README.md", "sdk/python/README.md", "sdk/typescript/README.md"}
	must(t, fs.WalkDir(os.DirFS(inRepository(t, ".")), "docs", func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".md" {
			pages = append(pages, path)
		}
		return err
	}))
	for _, page := range pages {
		data, err := os.ReadFile(inRepository(t, page))
		must(t, err)
		text := string(data)
		for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
			name, extension, code := block[1], extensions[block[2]], block[3]
			if named := fileName.FindStringSubmatch(code); named != nil {
				name = named[1]
			} else if name == "" {
				name = fmt.Sprint("line_", strings.Count(text[:strings.Index(text, code)], "\n"), extension)
			}
			if extension != "" {
				files = append(files, filepath.Join(notAName.ReplaceAllString(page, "_"), name))
				write(t, root, files[len(files)-1], code)
			}
		}
	}
	if len(files) < 15 {
		t.Fatalf("found only these examples: %q", files)
	}
	return files
}

// mypyConfig is strict about the examples' own code. It names the packages that have no types, or
// that the reader generates, and one whose types take too long to read.
const mypyConfig = `
[mypy]
strict = true
explicit_package_bases = true
[mypy-django.*,grpc.*,ballast.v1.*]
ignore_missing_imports = true
[mypy-openai.*]
follow_imports = skip
# redis-py's Sentinel and execute_command have no types.
[mypy-docs_guides_redis_clients_md.*,docs_guides_redis_move_md.*]
disallow_untyped_calls = false
`

func TestTheManualPassesMypy(t *testing.T) {
	t.Parallel()
	program, root := python(t, "httptools", "mypy", "pytest", "flask", "stripe", "fastapi", "openai", "opentelemetry", "redis"), t.TempDir()
	files := saveExamples(t, root, map[string]string{"python": ".py"})
	// mypy takes all files at once only if their modules have different names. So it finds a page's
	// other examples in a folder of their own.
	imported := t.TempDir()
	for _, file := range append(slices.Clone(files), inRepository(t, "examples/streams-python/model.py")) {
		if !filepath.IsAbs(file) {
			file = filepath.Join(root, file)
		}
		code, err := os.ReadFile(file)
		must(t, err)
		write(t, imported, filepath.Base(file), string(code))
	}
	for _, path := range []string{
		"media-python/media.py", "media-python/test_media.py", "stripe-python/payments.py", "stripe-python/billing.py",
		"stripe-python/returns.py", "stripe-python/stripe_webhook.py", "streams-python/django_views.py",
	} {
		code, err := os.ReadFile(inRepository(t, "examples/"+path))
		must(t, err)
		name := filepath.Base(path)
		write(t, root, name, string(code))
		files = append(files, name)
	}
	write(t, root, "mypy.ini", mypyConfig)
	sh := newShell(t, "PYTHONPATH="+inRepository(t, "sdk/python/src"), "MYPYPATH="+imported)
	t.Log(sh.run(root, program, append([]string{"-m", "mypy", "--cache-dir", inRepository(t, ".cache/mypy-manual")}, files...)...))
}

const tsconfig = `{"compilerOptions": {
	"strict": true, "allowJs": true, "checkJs": true, "noEmit": true, "skipLibCheck": true, "allowImportingTsExtensions": true,
	"target": "es2025", "module": "nodenext", "lib": ["es2025"], "types": ["node"], "moduleDetection": "force",
	"paths": {"ballastdb": ["%[1]s/dist/index.d.ts"], "ballastdb/testing": ["%[1]s/dist/testing.d.ts"], "ioredis": ["%[2]s"]}
}}`

func TestTheManualPassesTsc(t *testing.T) {
	t.Parallel()
	library, root := typeScript(t), t.TempDir()
	ioredis := inRepository(t, "tests/redis/node/node_modules/ioredis/built/index.d.ts")
	if _, err := os.Stat(ioredis); err != nil {
		t.Skip("run `npm ci --prefix tests/redis/node` to run this test")
	}
	saveExamples(t, root, map[string]string{"js": ".mjs", "ts": ".mts"})
	for _, file := range []string{ // the pages link to these
		"docs_recipes_llm_metering_md/model.mjs", "docs_recipes_llm_metering_md/ai-sdk.mjs", "docs_recipes_stripe_topups_md/stripe.ts",
		"docs_recipes_stripe_returns_md/stripe.ts", "docs_recipes_stripe_returns_md/stripe-returns.ts",
		"docs_recipes_stripe_returns_md/stripe-credit.ts",
	} {
		code, err := os.ReadFile(filepath.Join(library, "examples", filepath.Base(file)))
		must(t, err)
		write(t, root, file, string(code))
	}
	write(t, root, "package.json", `{"type": "module"}`)
	write(t, root, "tsconfig.json", fmt.Sprintf(tsconfig, library, ioredis))
	must(t, os.Symlink(filepath.Join(library, "node_modules"), filepath.Join(root, "node_modules")))
	newShell(t).run(root, "node", "node_modules/.bin/tsc")
}
