// Package integrity finds damage in a member's state and on its disk, and repairs it from the other
// members. A Loader loads or repairs the snapshot at a start, a Checker watches the running member,
// and a Backfill fetches missing history. Package repair scrubs and fetches for them.
package integrity
