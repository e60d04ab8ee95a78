package clusterplan

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/internal/pki"
)

func TestTheOperatorsEnvironmentWorksInEveryCopy(t *testing.T) {
	first, second := filepath.Join(t.TempDir(), "plan"), filepath.Join(t.TempDir(), "plan")
	replan(t, first, nil, "a")
	before := files(t, first)["operator/env"]
	want := func(shell, dir, plan string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), shell, "-euc", `. "$1"; cd /; echo $BALLAST_ENDPOINTS $BALLAST_KEY`, shell, plan+"/operator/env")
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != "a:7401 "+plan+"/operator/operator.key\n" {
			t.Errorf("%s in %s: %s, %v", shell, dir, out, err)
		}
	}
	want("sh", "/", first)
	must(t, os.Rename(first, second))
	if replan(t, second, nil, "a").Changed || files(t, second)["operator/env"] != before {
		t.Error("another checkout has changed the plan")
	}
	want("bash", "/", second)
	want("sh", filepath.Dir(second), second)
}

func TestDuringAChangeOfAuthority(t *testing.T) {
	out := t.TempDir()
	p := replan(t, out, nil, "a")
	next, err := pki.NewAuthority(p.ClusterID, pki.DefaultAuthorityLife, time.Now())
	must(t, err)
	both := files(t, out)["operator/ca.crt"] + string(next.Pair().Certificate)
	must(t, errors.Join(os.WriteFile(filepath.Join(out, "authority/ca.crt"), next.Pair().Certificate, 0o600),
		os.WriteFile(filepath.Join(out, "authority/ca.key"), next.Pair().Key, 0o600),
		os.WriteFile(filepath.Join(out, "operator/ca.crt"), []byte(both), 0o600)))
	late, err := Write(Options{Out: out, Hosts: []string{"a", "b"}, Now: time.Now().Add(pki.DefaultLife * 3 / 4)})
	must(t, err)
	if !strings.Contains(fmt.Sprint(late.Notes), "bank-1/member.crt expires soon") {
		t.Errorf("the notes are %q", late.Notes)
	}
	if files(t, out)["bank-2/ca.crt"] != both {
		t.Error("a new host does not trust both authorities")
	}
}

func TestAWaitIsReportedSparingly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		reports := 0
		_ = Await(ctx, func(string) { reports++ }, func() error { return errors.New(time.Now().String()) })
		if reports < 10 || reports > 12 {
			t.Errorf("%d reports in a minute", reports)
		}
	})
}
