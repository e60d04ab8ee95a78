package config

import (
	"regexp"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// ballast cluster apply would not restart a member for a file that is in neither list.
func TestEveryKeyThatNamesAFileSaysWhenItIsRead(t *testing.T) {
	files := slices.Concat(keyinfo.ReloadedFiles, keyinfo.StartFiles)
	var names []string
	for _, key := range Keys() {
		names = append(names, key.Name)
		if namesFile := regexp.MustCompile(`^(\w+ )?file `).MatchString(key.Help); namesFile != slices.Contains(files, key.Name) {
			t.Errorf("%s names a file: %v. Correct the lists in package keyinfo", key.Name, namesFile)
		}
	}
	for _, name := range slices.Concat(files, keyinfo.Reloaded, keyinfo.Own) {
		if !slices.Contains(names, name) {
			t.Errorf("package keyinfo lists %s, which is no key", name)
		}
	}
}
