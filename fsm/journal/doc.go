// Package journal keeps the entries of a state machine in an append-only file, cut into segments.
//
//	00000000000000000001.journal   | header 64 bytes | entry | entry | ... |
//	00000000000000731204.journal   | header 64 bytes | entry | entry | ... |
//
// A segment is named after the sequence number of its first entry. Its header holds that number,
// the first entry's place in the whole journal, and the hash of the chain before it.
// fsm/journal/README.md has the tables.
//
// The raft log is the journal's write-ahead log. So an append is one write without fsync. If a
// crash tears off a tail, replaying the log writes the same bytes to the same places, because
// segment boundaries depend only on the entries. Before a snapshot becomes durable, Sync makes the
// part of the journal that it names durable.
//
// The journal may have holes: after restoring another member's snapshot whose journal is longer
// (Place), and where a block was found damaged. A hole is the gap between the end of one segment
// and the header of the next, so it needs no other record. Fill fills it from other members'
// journals, at low priority.
//
// Compress replaces a finished segment with a compressed file of the same name, which is read by
// block. Positions, and all that readers get, stay those of the plain entries.
//
// The owner defines what an entry is: see Format. The journal knows only each entry's length and
// how entries chain.
//
// Only one goroutine at a time may call Append, Import, Truncate, Place and Close. One Filler, and
// everything else, may run at the same time.
package journal
