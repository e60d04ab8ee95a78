//go:build lab

package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/testing/docblocks"
)

// page has the steps of an installation by hand.
const page = module + "/docs/operating/plans.md"

// home of root on a host, by Debian's /etc/passwd.
const home = "/root"

// scp is the workstation's: it needs no SSH. Addresses are folders of the hosts' roots.
const scp = `#!/bin/bash
set -eu
to=${!#}
address=${to#root@}
path=${address#*:}
[[ $path == /* ]] || path=$LAB_HOME/$path
cp "${@:1:$#-1}" "$LAB_ROOTS/${address%%:*}$path"
`

// follow runs the blocks of docs/operating/plans.md in order, as they stand, on the hosts that
// they name: three empty hosts become a cluster. It leaves out the workers of the first block.
func (l *lab) follow() {
	l.t.Helper()
	l.install()
	l.form()
}

// install is the page but for its last block: every host has a member that waits.
func (l *lab) install() {
	l.t.Helper()
	l.furnish()
	blocks := l.page()
	l.work("install -m 0600 /dev/null workers.toml")
	l.carryOut(blocks[1 : len(blocks)-1])
}

// form is the last block of the page: the members become a cluster. Without an archive, the page
// asks for --new-on.
func (l *lab) form() {
	l.t.Helper()
	blocks := l.page()
	last := &blocks[len(blocks)-1]
	last.Text = strings.Replace(last.Text, "cluster form plan", "cluster form plan --new-on $(date -u +%F)", 1)
	l.carryOut(blocks[len(blocks)-1:])
}

// page returns the steps by hand.
func (l *lab) page() []docblocks.Block {
	l.t.Helper()
	text, err := os.ReadFile(page)
	must(l.t, err)
	blocks := docblocks.Of(string(text))
	if len(blocks) < 2 {
		l.t.Fatalf("%s has %d blocks of commands", page, len(blocks))
	}
	return blocks
}

// carryOut does with blocks what a reader does.
func (l *lab) carryOut(blocks []docblocks.Block) {
	l.t.Helper()
	for _, block := range blocks {
		for _, place := range block.Places {
			switch h := l.named(place); {
			case place == docblocks.Workstation:
				l.t.Logf("%s$ %s\n%s", place, block.Text, l.work(block.Text))
			case h != nil:
				out := l.on(h, "%s", block.Text)
				if place == block.Places[0] { // the others say the same
					l.t.Logf("%s# %s\n%s", place, block.Text, out)
				}
			default:
				l.t.Fatalf("%s: a block is to be run on %q", page, place)
			}
		}
	}
}

// furnish puts into the workstation's directory what the page takes to be there: the package, and a
// way to copy files.
func (l *lab) furnish() {
	l.t.Helper()
	roots, bin := filepath.Join(l.workstation, ".roots"), filepath.Join(l.workstation, ".bin")
	must(l.t, os.Mkdir(roots, 0o755))
	must(l.t, os.Mkdir(bin, 0o755))
	for _, h := range l.hosts {
		must(l.t, os.Symlink(h.root, filepath.Join(roots, h.address)))
	}
	must(l.t, os.WriteFile(filepath.Join(bin, "scp"), []byte(scp), 0o755))
	must(l.t, sh("cp %s %s", filepath.Join(l.packages, packageName(firstVersion)), l.workstation))
}

// work runs a script on the workstation and answers what it printed.
func (l *lab) work(script string) string {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.ctx(), patience)
	defer cancel()
	out, err := l.shell(ctx, script).CombinedOutput()
	if err != nil {
		l.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// shell is a script on the workstation that has not begun.
func (l *lab) shell(ctx context.Context, script string) *exec.Cmd {
	c := exec.CommandContext(ctx, "bash", "-euc", script)
	if l.network != "" {
		c = exec.CommandContext(ctx, "nsenter", "--net="+l.network, "bash", "-euc", script)
	}
	c.Dir, c.WaitDelay = l.workstation, 5*time.Second
	c.Env = append(os.Environ(), "LAB_HOME="+home, "LAB_ROOTS="+filepath.Join(l.workstation, ".roots"),
		"PATH="+strings.Join([]string{filepath.Join(l.workstation, ".bin"), l.programs, os.Getenv("PATH")}, ":"))
	return c
}

// ballast is the command line of a verb with the operator's certificate.
func (l *lab) ballast(verb string) string {
	ca, cert, key := l.credentials()
	var endpoints []string
	for _, h := range l.hosts {
		endpoints = append(endpoints, h.address+":7401")
	}
	return fmt.Sprintf("exec ballast --endpoints %s --ca %s --cert %s --key %s %s", strings.Join(endpoints, ","), ca, cert, key, verb)
}
