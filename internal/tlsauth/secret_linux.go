//go:build !portable

package tlsauth

import "golang.org/x/sys/unix"

// isMountedSecret reports whether a file is on a read-only file system in memory. That is how
// Kubernetes and Docker Swarm give a secret to a container. By default they let every user of that
// container read it, and the process cannot change the mode.
func isMountedSecret(path string) bool {
	var fs unix.Statfs_t
	return unix.Statfs(path, &fs) == nil && fs.Type == unix.TMPFS_MAGIC && fs.Flags&unix.ST_RDONLY != 0
}
