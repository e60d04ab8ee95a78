package clusterplan

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestInstallScriptPassesFlagsOn(t *testing.T) {
	dir := t.TempDir()
	script := filepath.Join(dir, "install.sh")
	// Here the package is the program echo.
	text := strings.NewReplacer("/usr/bin/ballast", dir+"/ballast", "dpkg -i", "install_echo").Replace(installScript)
	must(t, os.WriteFile(script, []byte("install_echo() { ln -s /bin/echo "+dir+"/ballast; }\n"+text), 0o600))
	passed := "cluster install " + dir + " -o json\n"
	for _, step := range []struct{ args, want string }{
		{"-o json", "Name one package"},
		{"1.deb 2.deb", "Name one package"},
		{"1.deb -o json", passed},
		{"1.deb 2.deb -o json", passed},
		{"-o json", passed},
	} {
		out, err := exec.CommandContext(t.Context(), "sh", append([]string{script}, strings.Fields(step.args)...)...).CombinedOutput()
		if !strings.Contains(string(out), step.want) || (err == nil) != (step.want == passed) {
			t.Errorf("%s: %v: %s", step.args, err, out)
		}
	}
}
