package cli

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// LookupEnv is os.LookupEnv, except that the variables of a section come first.
func (a *App) LookupEnv(name string) (string, bool) {
	if value, set := a.sectionEnv[name]; set {
		return value, true
	}
	return os.LookupEnv(name)
}

// Getenv is like LookupEnv, and returns "" for a variable that is not set.
func (a *App) Getenv(name string) string {
	value, _ := a.LookupEnv(name)
	return value
}

// Caller returns the variables with which another run reaches the cluster as this run does.
func (a *App) Caller() map[string]string {
	return map[string]string{"BALLAST_ENDPOINTS": a.endpoints, "BALLAST_CA": a.CA, "BALLAST_CERT": a.Cert, "BALLAST_KEY": a.key}
}

// NewSection returns the App for one section of a file of workers. It has its own client, and its
// own variables, which replace those of caller and of the process. Call Close after its last use.
func NewSection(streams Streams, caller, own map[string]string) *App {
	env := maps.Clone(caller)
	maps.Copy(env, own)
	if own["BALLAST_CERT"] != "" {
		env["BALLAST_TOKEN"], env[tokenFileVariable] = "", ""
	}
	return &App{
		Streams: streams, sectionEnv: env, Timeout: defaultTimeout,
		endpoints: env["BALLAST_ENDPOINTS"], CA: env["BALLAST_CA"], Cert: env["BALLAST_CERT"], key: env["BALLAST_KEY"],
	}
}

// inherited matches the variables of the process that the child process of a section gets. The
// others may be secrets of other sections.
var inherited = regexp.MustCompile(`^(PATH|HOME|TMPDIR|TZ|GO[A-Z]+|AWS_\w+|SSL_CERT_\w+|(?i:(https?|no)_proxy))=`)

// childEnvironment returns the environment of a child process. nil means that of this process.
func (a *App) childEnvironment() []string {
	if !a.IsSection() {
		return nil
	}
	env := slices.DeleteFunc(os.Environ(), func(variable string) bool { return !inherited.MatchString(variable) })
	for name, value := range a.sectionEnv {
		if !strings.HasPrefix(name, "BALLAST_") { // the child reads only the archive
			env = append(env, name+"="+value)
		}
	}
	return env
}

// IsSection reports whether NewSection has made the App.
func (a *App) IsSection() bool { return a.sectionEnv != nil }
