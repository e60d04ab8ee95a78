package hostinstall

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/workers/runner"
)

// newOldHost returns a host of 0.14.0 that has just got the new package. Its webhook sink runs, and
// an operator has stopped its top-up worker.
func newOldHost(t *testing.T) *host {
	t.Helper()
	h := newHost(t)
	h.replan(clusterplan.Workers{})
	h.install("n-1", "{ballast-workers removed}")
	plan := h.plan + "/plan.json"
	must(t, os.WriteFile(plan, []byte(strings.Replace(textOf(plan), "host_certificates", "unknown", 1)), 0o600))
	h.replan(clusterplan.Workers{"webhook": {Target: "https://a.example"}, "topup": {Target: "https://a.example"}})
	in := &installation{root: h.root}
	must(t, in.load(clusterplan.Folder{}))
	for _, name := range []string{"ballast-webhook", "ballast-topup"} {
		h.put(unitsDir+name+".service", keptMark)
		h.put("/etc/"+name+"/worker.key", "key")
		in.state.unit(name).Files["/etc/"+name+"/worker.key"], h.enabled[name] = digest([]byte("key")), "enabled"
	}
	must(t, in.save())
	must(t, os.MkdirAll(h.root+workersState, 0o700))
	h.active["ballast-webhook"] = "active"
	return h
}

func (h *host) wantStopped(want map[string]bool) {
	h.t.Helper()
	for section, want := range want {
		if got, err := runner.State(h.root + workersState).Stopped(section); got != want || err != nil {
			h.t.Errorf("%s is stopped: %v, %v", section, got, err)
		}
	}
}

func TestOneUnitReplacesTheOldUnits(t *testing.T) {
	h := newOldHost(t)
	_, err := Install(t.Context(), h, h.root, Update{Source: h.source("n-1"), MemberOnly: true})
	if err != nil || h.active[WorkersUnit] != "" {
		t.Fatalf("an update of the member has started the workers, or failed: %v", err)
	}
	h.install("n-1", "{ballast-workers started} {ballast-webhook replaced} {ballast-topup replaced}]")
	h.wantStopped(map[string]bool{"topup": true, "webhook": false})
	if h.active["ballast-webhook"] != "" || h.enabled["ballast-topup"] != "" || textOf(h.root+unitsDir+"ballast-topup.service") != "" {
		t.Errorf("an old unit is left: %v, %v", h.active, h.enabled)
	}
	h.install("n-1", "[{ballastd unchanged} {ballast-workers unchanged}]")

	var read state // as by 0.14.0
	must(t, json.Unmarshal([]byte(textOf(h.root+stateFile)), &read))
	if read.Units[WorkersUnit] != nil || textOf(h.root+"/etc/ballast-topup/worker.key") == "" {
		t.Error("there is no way back")
	}

	_, err = clusterplan.Write(clusterplan.Options{Out: h.plan, Now: time.Now(), HostCertificates: true})
	must(t, err)
	h.install("n-1", "{ballast-workers restarted} {ballast-topup removed} {ballast-webhook removed}]")
	for _, path := range []string{"/etc/ballast-topup", workersDir + "/topup/worker.key"} {
		if _, err := os.Stat(h.root + path); err == nil {
			t.Errorf("%s is left after the raise", path)
		}
	}
	h.wantStopped(map[string]bool{"topup": true, "webhook": false})
}

func TestAnInterruptedReplacementStopsNoSectionThatRan(t *testing.T) {
	for _, verb := range []string{"enable", "disable", "daemon-reload", "start"} {
		h := newOldHost(t)
		h.failing = verb
		h.install("n-1", verb+" failed")
		h.failing = ""
		h.install("n-1", "{ballast-workers started}")
		h.wantStopped(map[string]bool{"topup": true, "webhook": false})
	}
	h := newOldHost(t) // the power fails between the unit's stop and the deletion of its copy
	h.enabled[WorkersUnit], h.active["ballast-webhook"] = "enabled", ""
	h.install("n-1", "{ballast-webhook replaced}")
	h.wantStopped(map[string]bool{"webhook": false})
}

func TestARenewalRestartsNoWorker(t *testing.T) {
	h := newHost(t)
	_, err := clusterplan.Write(clusterplan.Options{Out: h.plan, Now: time.Now().Add(48 * time.Hour), Renew: true})
	must(t, err)
	h.failing = "restart"
	h.install("n-1", "[{ballastd reloaded} {ballast-workers renewed}]")
	h.install("n-1", "[{ballastd unchanged} {ballast-workers unchanged}]")
}
