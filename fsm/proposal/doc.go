// Package proposal defines the format of a raft log entry: what the leader proposes and every
// member applies.
//
//	| header 24 bytes | body | CRC-32C |
//
// It is hand-coded, because every start decodes a whole log, and every member writes every byte of
// it. A value has exactly one encoding, so a decoded proposal encodes to the same bytes again.
// fsm/proposal/README.md has the tables.
//
// A proposal is applied completely or not at all. A proposal that cannot be decoded is never
// skipped: a member that skipped an unknown kind of a later version would from then on have another
// state than the others. So the caller must stop the process.
package proposal
