// Package commit stores changes on a majority's disks and answers their callers. It also makes
// linearizable reads possible.
//
// # Writing
//
//	requests ──► Queue ──► packer ──► raft.Apply ──► completer ──► answers
//	 (many)     bounded   1 goroutine  ≤ 4 in flight  1 goroutine
//
// A request is in one of three states. They change only under the queue's lock:
//
//	waiting   In the queue. The first to remove it owns it. That is the packer (then it is taken),
//	          or its caller after the deadline or the end of its context (then it is dropped, and
//	          the answer is NOT_DONE).
//	taken     Part of a proposal. Only raft's answer can end it, or UNKNOWN.
//	answered  By the completer, with its own part of the proposal's results.
//
// The packer makes a proposal at once if none is in flight. Otherwise, with at most 4 in flight, it
// waits until half as many requests wait as are in flight, or enough to fill a proposal: 256 KiB or
// 8,000 operations. It never splits a request, and it sets the time stamp last. So a single request
// never waits for others, and many callers share two or three proposals without a timer. Only the
// packer calls raft.Apply, so a caller's requests are proposed in the order of their arrival.
//
// The queue is bounded by operations and bytes. At either bound, a request is refused with
// RESOURCE_EXHAUSTED and a suggested delay. The queue is also bounded by time: shed.go.
//
// # Reading
//
// Reads that wait at the same time share one read-index round (readindex.go). One goroutine runs
// one round at a time. A read that arrives during a round waits for the next one, because the
// members were asked before it arrived. A round first asks as many voters as a majority needs, and
// the others only if one of these does not confirm at once (confirm.go).
//
// # Shutting down
//
// The order is: Gate.Close (new requests get NOT_DONE), handing leadership over, Coalescer.Drain
// (for a limited time), raft's shutdown, Coalescer.Close. Futures of raft.Apply do not end when
// raft shuts down. If raft never answers one, the completer's goroutine stays until the process
// ends. Close then answers its requests with UNKNOWN and returns an error.
package commit
