//go:build !linux || portable

package tlsauth

func isMountedSecret(string) bool { return false }
