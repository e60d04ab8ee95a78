package workersfile

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/ballastdb/ballast/internal/postgres"
)

var (
	variableName = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	// ownVariable matches what each section can have for itself.
	ownVariable = regexp.MustCompile(`^(AWS_\w+|PG\w+|SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$`)
)

// containerToken begins two variables that the S3 library reads only from the process.
const containerToken = "AWS_CONTAINER_AUTHORIZATION_TOKEN"

func isOwn(name string) bool {
	return ownVariable.MatchString(name) && !strings.HasPrefix(name, containerToken)
}

// credentialFiles has the variable for each of a section's credentials, by the name under which
// flags and variables can refer to that file.
var credentialFiles = map[string]string{"ca.crt": "BALLAST_CA", "worker.crt": "BALLAST_CERT", "worker.key": "BALLAST_KEY"}

// CheckEnv returns an error if a plan cannot give a section one of its variables.
func (all Sections) CheckEnv() error {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := all[name].checkPlannedEnv(name); err != nil {
			return fmt.Errorf("[%s]: %w", name, err)
		}
	}
	return nil
}

func (w Section) checkPlannedEnv(section string) error {
	name := w.Env["SSL_CERT_FILE"]
	if _, copied := w.Files[filepath.Clean(name)]; name != "" && !copied && !w.hostsHave(name) {
		return errors.New("env: the file that SSL_CERT_FILE names would not be copied to the hosts: add the file to the files list, " +
			"and set the variable to the file's name without a folder")
	}
	return w.checkEnv(section, nil)
}

// checkEnv checks the variables of a section. Of those for ballast itself, it accepts only allowed.
func (w Section) checkEnv(section string, allowed []string) error {
	for name, value := range w.Env {
		switch {
		case value == "" || strings.ContainsFunc(value, unicode.IsControl):
			return fmt.Errorf("env: %q is empty, or has a control character", name)
		case slices.Contains(allowed, name):
		case !variableName.MatchString(name) || strings.HasPrefix(name, "BALLAST_"):
			return fmt.Errorf("env: %q is not a variable's name, or is reserved", name)
		case !isOwn(name) && (section != TrialRestore || strings.HasPrefix(name, containerToken)): // a trial is a child process
			return fmt.Errorf("env: one section cannot have its own %s, because a host's workers share a process. Remove the variable, "+
				"or set it for that process, as with: systemctl edit ballast-workers", name)
		}
	}
	if err := postgres.Environment(func(name string) string { return w.Env[name] }).Check(w.Target); err != nil {
		return fmt.Errorf("env: %w", err)
	}
	return nil
}
