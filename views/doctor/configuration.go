package doctor

import (
	"fmt"
	"strings"
)

// common returns the keys that must have the same value on every member.
func common() []string { return []string{"heartbeat_timeout", "election_timeout"} }

// checkConfiguration finds values that changed since the last run, or will change at the next
// restart.
func checkConfiguration(c *diagnosis) {
	for _, m := range c.examined() {
		var drifted, pending []string
		for _, v := range m.Examination.GetConfiguration() {
			if v.GetDrifted() {
				drifted = append(drifted, fmt.Sprintf("%s was %q, is %q (%s)", v.GetKey(), v.GetLastGood(), v.GetValue(), v.GetOrigin()))
			}
			if v.GetChanged() {
				pending = append(pending, fmt.Sprintf("%s is %q, will be %q", v.GetKey(), v.GetValue(), v.GetPending()))
			}
		}
		if len(drifted) > 0 {
			c.add(Finding{
				Check: "drift", Severity: Warning, Member: m.Name, Page: pageConfiguration,
				What:  "its configuration differs from that of its last good run: " + strings.Join(drifted, "; "),
				Do:    "if that was a mistake, restore the old value and restart the member; if it was intended, the next start accepts it as good",
				DoNot: "do not make the same change on other members before this one has proved to run well with it",
			})
		}
		switch problem := m.Examination.GetConfigurationProblem(); {
		case problem != "":
			c.add(Finding{
				Check: "configuration-refused", Severity: Warning, Member: m.Name, Page: pageConfiguration,
				What:  "it could not restart with its present configuration: " + problem,
				Do:    "correct the file, then check it as the user that ballastd runs as: ballastd config check --config /etc/ballast/ballastd.toml",
				DoNot: "do not restart it before that: it would stay down, with exit code 78",
			})
		case len(pending) > 0 && m.Examination.GetCertificatesProblem() == "": // or a restart would fail
			c.add(Finding{
				Check: "configuration-pending", Severity: Note, Member: m.Name, Page: pageConfiguration,
				What: "its configuration has changed since it started: " + strings.Join(pending, "; "),
				Do:   "restart it when all other members are healthy, then check again", DoNot: "do not restart two members at a time",
			})
		}
	}
	for _, key := range common() {
		c.same(key)
	}
}

// same reports a key that does not have the same value everywhere.
func (c *diagnosis) same(key string) {
	by := map[string][]string{}
	for _, m := range c.examined() {
		for _, v := range m.Examination.GetConfiguration() {
			if v.GetKey() == key {
				by[v.GetValue()] = append(by[v.GetValue()], m.Name)
			}
		}
	}
	if len(by) > 1 {
		c.add(Finding{
			Check: "configured-unlike", Severity: Warning, Page: pageConfiguration, What: key + " is not the same everywhere: " + groups(by),
			Do:    "set the same value on every member, and restart one at a time",
			DoNot: "do not simply use the shortest value: every stall could cause an election",
		})
	}
}

// checkVersions finds members with different programs, and a cluster version that could be raised.
func checkVersions(c *diagnosis) {
	programs, formats := map[string][]string{}, map[string][]string{}
	lowest, version := uint32(0), uint32(0)
	for i, m := range c.answering() {
		s := m.Status
		programs[s.GetVersion()] = append(programs[s.GetVersion()], m.Name)
		version = max(version, s.GetClusterVersion())
		if i == 0 || s.GetNewestClusterVersion() < lowest {
			lowest = s.GetNewestClusterVersion()
		}
	}
	for _, m := range c.examined() {
		text := formatsText(m)
		formats[text] = append(formats[text], m.Name)
	}
	switch {
	case len(programs) > 1:
		c.add(Finding{
			Check: "programs-differ", Severity: Note, What: "the members run different versions: " + groups(programs),
			Do:    "finish the upgrade: ballast cluster upgrade --to VERSION continues where it stopped",
			DoNot: "do not raise the cluster version before that, and do not leave the cluster like this for long",
		})
	case lowest > version && version > 0 && c.Leader != "": // else the log may be unapplied
		c.add(Finding{
			Check: "version-behind", Severity: Note, What: fmt.Sprintf("the cluster version is %d, and all members support %d", version, lowest),
			Do:    "ballast cluster raise-version, once the new program has proved itself",
			DoNot: "do not raise it while you may still want to go back to the old program: it cannot be lowered",
		})
	}
	if len(formats) > 1 {
		c.add(Finding{
			Check: "formats-differ", Severity: Note, What: "the members write different formats: " + groups(formats),
			Do: "finish the upgrade", DoNot: "do not run an older program on data that a newer one has written",
		})
	}
}

func formatsText(m *Member) string {
	var texts []string
	for _, f := range m.Examination.GetFormats() {
		texts = append(texts, fmt.Sprintf("%s %d", f.GetName(), f.GetVersion()))
	}
	return strings.Join(texts, ", ")
}
