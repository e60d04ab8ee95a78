//go:build !portable

package deploy

import (
	"cmp"
	"debug/elf"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// neverMade lists, by function, the forbidden calls that a program contains but no service makes.
var neverMade = map[string][]string{
	// These need options of SysProcAttr that no service sets.
	"syscall.forkAndExecInChild1": {"capset", "chroot", "mount", "ptrace", "setgroups"},
	// The linker keeps all methods of os.File and os.Root. indirect finds their callers.
	"syscall.Fchown": {"fchown"}, "syscall.Fchownat": {"fchownat"}, "internal/syscall/unix.Fchownat": {"fchownat"},
	// Only UUIDs of the versions 1, 2 and 6 have a hardware address.
	"github.com/google/uuid.getHardwareInterface": {"afnetlink"},
	// Root runs the installation, outside any unit.
	"github.com/ballastdb/ballast/admin/hostinstall.protect": {"fchownat"},
}

// indirect names what some functions of the standard library need: a call, or an address family.
var indirect = strings.NewReplacer(".Chown(", ".SYS_FCHOWNAT(", ".Lchown(", ".SYS_FCHOWNAT(",
	"net.Interfaces(", "SYS_AF_NETLINK(", "net.InterfaceAddrs(", "SYS_AF_NETLINK(", "net.InterfaceByName(", "SYS_AF_NETLINK(")

// TestUnitsAllowWhatTheirProgramsCall reads the programs instead of running them, so that it also
// covers libraries, and paths that run once a year.
func TestUnitsAllowWhatTheirProgramsCall(t *testing.T) {
	paths := units(t, "*.service")
	groups := callGroups(t)
	programs := testbuild.Programs(t, "ballast", "ballastd")
	for _, program := range []string{"ballast", "ballastd"} {
		calls := callsOf(t, filepath.Join(programs, program))
		for _, known := range []string{"futex", "getrandom", "flock"} { // one of each spelling
			if len(calls[known]) == 0 {
				t.Fatalf("the search has missed that %s calls %s", program, known)
			}
		}
		for _, path := range paths {
			unit := read(t, filepath.Base(path))
			startsDaemon := strings.Contains(unit, "ExecStart=/usr/bin/ballast workers run")
			if !startsDaemon && !strings.Contains(unit, "ExecStart=/usr/bin/"+program+" ") {
				continue
			}
			allowed := allowedBy(unit, groups)
			if !startsDaemon { // only a trial restore lowers its priority
				allowed["setpriority"] = true
			}
			for call, functions := range calls {
				for _, function := range functions {
					if !allowed[call] && !slices.Contains(neverMade[function], call) {
						t.Errorf("%s forbids %s, which %s calls in %s", filepath.Base(path), call, program, function)
					}
				}
			}
		}
	}
}

// TestARefusedCallIsLoggedOnce gives a member the answer that a unit without mincore gives.
func TestARefusedCallIsLoggedOnce(t *testing.T) {
	if _, err := exec.LookPath("strace"); err != nil {
		t.Skip("strace is not installed")
	}
	cluster := testcluster.Start(t, testcluster.Options{Members: 1})
	m := cluster.Member(1)
	filtered := filepath.Join(t.TempDir(), "ballastd")
	script := "#!/bin/sh\nexec strace -D -f --seccomp-bpf -o /dev/null -e trace=mincore -e inject=mincore:error=EPERM '" +
		cluster.Program() + "' \"$@\"\n"
	testcheck.Must(t, os.WriteFile(filtered, []byte(script), 0o700))
	testcheck.Must(t, m.Stop(t.Context()))
	m.SetProgram(filtered)
	testcheck.Must(t, m.Start())
	_, err := cluster.WaitLeader(t.Context())
	testcheck.Must(t, err)
	testcheck.Must(t, m.Stop(t.Context()))
	log, err := os.ReadFile(m.LogPath())
	testcheck.Must(t, err)
	if n := strings.Count(string(log), `"call":"mincore"`); n != 1 {
		t.Errorf("a start without the filter and one with it have logged the call %d times:\n%s", n, log)
	}
}

var (
	callNumber = regexp.MustCompile(`\b(_?SYS_\w+|[a-z]\w+Trap)\b`)
	// kernelNames has the calls that Go names otherwise.
	kernelNames  = map[string]string{"fstatat": "newfstatat", "setittimer": "setitimer"}
	assemblyName = regexp.MustCompile(`(\w+)[<(]`)
)

// callName makes the spellings of a call equal: pidfd_open, SYS_PIDFD_OPEN and pidfdOpenTrap.
func callName(s string) string {
	s = strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(s, "_"), "SYS_"), "Trap")
	s = strings.ToLower(strings.ReplaceAll(s, "_", ""))
	return cmp.Or(kernelNames[s], s)
}

// callGroups returns systemd's groups of calls, such as @system-service.
func callGroups(t *testing.T) map[string][]string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "systemd-analyze", "syscall-filter").Output()
	testcheck.Must(t, err)
	groups := map[string][]string{}
	group := ""
	for line := range strings.Lines(string(out)) {
		if name := strings.TrimSpace(line); !strings.HasPrefix(line, " ") {
			group = name
		} else if !strings.HasPrefix(name, "#") {
			groups[group] = append(groups[group], name)
		}
	}
	return groups
}

// allowedBy applies a unit's filters of calls and address families in order, as systemd does.
func allowedBy(unit string, groups map[string][]string) map[string]bool {
	allowed := map[string]bool{}
	var set func(names []string, allow bool)
	set = func(names []string, allow bool) {
		for _, name := range names {
			allowed[callName(name)] = allow
			set(groups[name], allow)
		}
	}
	set(groups["@default"], true)
	for _, line := range regexp.MustCompile(`(?m)^(?:SystemCallFilter|RestrictAddressFamilies)=(~?)(.*)`).FindAllStringSubmatch(unit, -1) {
		set(strings.Fields(line[2]), line[1] == "")
	}
	return allowed
}

// callsOf returns the functions of a program by the system calls whose numbers they name.
func callsOf(t *testing.T, program string) map[string][]string {
	t.Helper()
	linked := linkedFunctions(t, program)
	const format = `{{range .GoFiles}}{{$.ImportPath}} {{$.Dir}}/{{.}}
{{end}}{{range .SFiles}}{{$.ImportPath}} {{$.Dir}}/{{.}}
{{end}}`
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", format, "../../cmd/"+filepath.Base(program))
	files, err := list.Output()
	testcheck.Must(t, err)
	calls := map[string][]string{}
	for line := range strings.Lines(string(files)) {
		pkg, path, _ := strings.Cut(strings.TrimSpace(line), " ")
		// These packages have a function for every call. Elsewhere, every function counts.
		wraps := pkg == "runtime" || strings.Contains(pkg, "syscall") || strings.HasSuffix(pkg, "/unix")
		for name, code := range functionsIn(t, pkg, path) {
			if function := pkg + "." + name; !wraps || linked[function] {
				for _, constant := range callNumber.FindAllString(code, -1) {
					calls[callName(constant)] = append(calls[callName(constant)], function)
				}
			}
		}
	}
	delete(calls, "unwind") // the runtime's unwindTrap is no call
	return calls
}

// linkedFunctions returns the names in a program's table for stack traces, which also has the
// functions that were inlined.
func linkedFunctions(t *testing.T, program string) map[string]bool {
	t.Helper()
	file, err := elf.Open(program)
	testcheck.Must(t, err)
	defer file.Close()
	table, err := file.Section(".gopclntab").Data()
	testcheck.Must(t, err)
	names := map[string]bool{}
	for name := range strings.SplitSeq(string(table), "\x00") {
		names[name] = true
	}
	return names
}

// functionsIn returns the code of each function in a file of Go or assembly that may name a call.
func functionsIn(t *testing.T, pkg, path string) map[string]string {
	t.Helper()
	data, err := os.ReadFile(path)
	testcheck.Must(t, err)
	text := string(data)
	if strings.Contains(pkg, ".") {
		text = indirect.Replace(text)
	}
	functions := map[string]string{}
	switch {
	case !strings.Contains(text, "SYS_") && !strings.Contains(text, "Trap"):
	case filepath.Ext(path) == ".s":
		for _, code := range strings.Split(text, "\nTEXT ")[1:] {
			functions[assemblyName.FindStringSubmatch(code)[1]] += code
		}
	default:
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
		testcheck.Must(t, err)
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok {
				functions[f.Name.Name] += text[f.Pos()-file.FileStart : f.End()-file.FileStart]
			}
		}
	}
	return functions
}
