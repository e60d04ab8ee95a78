package datadir

import "fmt"

// Versions of the identity record and of the layout as a whole.
const (
	firstFormat = 1
	// FormatVersion is the newest. Such a directory may have compressed snapshots, which older
	// programs would take for damage.
	FormatVersion = 2
)

// RaiseFormat durably gives the directory FormatVersion, so that older programs refuse it. Calling
// it again costs nothing. Several goroutines may call it.
func (d *Dir) RaiseFormat() error {
	d.raising.Lock()
	defer d.raising.Unlock()
	if d.format == FormatVersion {
		return nil
	}
	err := writeIdentity(d.Layout, d.identity, FormatVersion)
	if err != nil {
		return fmt.Errorf("data directory %s: cannot raise its format version: %w", d.root, err)
	}
	d.format = FormatVersion
	return nil
}

// formatOf returns the version of a valid identity record.
func formatOf(identity []byte) int {
	_, err := decodeRecord("identity", firstFormat, identity)
	if err != nil {
		return FormatVersion
	}
	return firstFormat
}
