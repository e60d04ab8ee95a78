// Package page keeps state as fixed-size, pointer-free records in 16 KiB pages.
//
//	Space ── Table  slots 0..Len()-1, records are changed in place
//	      └─ Queue  positions Head..Tail-1, appended at the tail, dropped at the head
//
//	page    | record 0 | record 1 | ... | zero padding up to Size |
//	record  | index of the last change, uint64 LE | the owner's bytes |
//
// Every record begins with the index of its last change, and every page knows the newest index of
// its records. So the changes since an index can be derived, without a bit that must be cleared.
//
// To change a record, call Begin, write to it, and call End. Begin removes the old record from the
// digest and preserves it for open Views. End stamps the index and adds the new record. In between,
// the record is "begun", and Digest and View panic.
//
// Copy-on-write works by record. A View shows the state as it was when it was pinned, for as long
// as it is open. It costs memory only for records that were changed before it read them. A queue's
// page is kept whole when its first record is dropped.
//
// Pages lie in blocks of 16, and nothing that is kept for each page has a pointer. So the garbage
// collector has little to visit.
//
// Nothing here is safe for concurrent use on its own: changes need exclusive access, and reads need
// shared access. A View takes a shared lock for one page at a time, so a snapshot can be written
// while the state changes.
//
// The package imports only the standard library, and does not know about money or raft.
package page
