// Package resources watches what a member can run out of, and rates what is left as a Level.
// Callers decide what each level means for them.
//
// A DiskMonitor also keeps a reserve file, which it shrinks to free space when the disk is nearly
// full (internal/resources/README.md). A MemoryMonitor reports whether the state still fits into
// the member's memory (internal/resources/README.md). A CountMonitor watches inodes, open files and
// threads (docs/runbooks/limits.md).
package resources
