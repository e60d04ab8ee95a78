//go:build planted

package planted

import "os"

// In reports whether the bug is active. Only the bug that BALLAST_PLANT names is active.
func In(b Bug) bool { return string(b) == os.Getenv("BALLAST_PLANT") }
