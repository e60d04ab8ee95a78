package years

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
)

// The conditions that the test causes, by their cause.
var (
	ofFailover = []string{
		"not-replicating", "no-spare", "unreachable", "follows-nobody", "starting", "catching-up", "history-copies", "index-behind",
	}
	// The doctor has real time, by which the certificates end within two minutes.
	ofRealTime = []string{"caller-clock", "certificate-ending", "worker-certificate-ending", "certificates-not-loaded"}
	// These have a cause only if the machine is short of processor time.
	ofOverload = []string{
		"calls-wait", "writes-blocked", "unwell", "disk-slow", "slow-way", "not-replicating", "no-spare", "unreachable", "distant-leader",
	}
)

// blame fails the test for a condition that the test has not caused.
func (s *site) blame(who, condition, what string) {
	// The load average would show a shortage only a minute after the members have noticed it.
	var waiting float64
	if pressure, err := os.ReadFile("/proc/pressure/cpu"); err == nil {
		_, err = fmt.Sscanf(string(pressure), "some avg10=%f", &waiting)
		must(s.t, err)
	}
	s.t.Logf("%s: %s reports %s, while programs wait for a CPU %.0f %% of the time: %s", s.today(), who, condition, waiting, what)
	if waiting < 50 || !slices.Contains(ofOverload, condition) {
		s.t.Fail()
	}
}

// checkConditions expects no conditions on the members but the caused ones, and returns those.
func (s *site) checkConditions(caused ...string) (found []string) {
	for _, m := range running(s.cluster) {
		status, err := m.Status(s.ctx())
		must(s.t, err)
		for _, c := range status.GetConditions() {
			if slices.Contains(caused, c.GetName()) {
				found = append(found, c.GetWhat())
			} else {
				s.blame(m.Name, c.GetName(), c.GetWhat())
			}
		}
	}
	return found
}

func (s *site) awaitRecovery() {
	s.until("the cluster has recovered", func(context.Context) error {
		if found := s.checkConditions(ofFailover...); found != nil {
			return fmt.Errorf("it reports %q", found)
		}
		return nil
	})
}

func (s *site) checkDoctor() {
	out, exit := s.command("cluster", "doctor", "-o", "json").Output()
	var report struct {
		Findings []struct{ Check, What string }
	}
	if err := json.Unmarshal(out, &report); err != nil {
		s.t.Fatalf("the doctor says %q: %v", out, errors.Join(exit, err))
	}
	for _, c := range report.Findings {
		if !slices.Contains(ofRealTime, c.Check) {
			s.blame("the doctor", c.Check, c.What)
		}
	}
}
