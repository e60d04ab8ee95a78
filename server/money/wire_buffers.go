package money

import "google.golang.org/grpc/mem"

// requestBuffers has the memory for the frames of streams, their encoded operations and their
// answers. Its sizes double, so a request that waits takes at most twice its length.
var requestBuffers = func() mem.BufferPool {
	var sizes []int
	for size := 64; size <= 2<<20; size *= 2 {
		sizes = append(sizes, size)
	}
	return mem.NewTieredBufferPool(sizes...)
}()

// borrowed is the memory that one request has from requestBuffers. Either part may be nil.
type borrowed struct{ frame, encoded *[]byte }

// giveBack lets later requests use the memory. Call it only for a request that was applied: one
// that has timed out may still be on its way into a proposal.
func (b *borrowed) giveBack() {
	for _, buffer := range []*[]byte{b.frame, b.encoded} {
		if buffer != nil {
			requestBuffers.Put(buffer)
		}
	}
	*b = borrowed{}
}

// answerBuffer returns memory for an answer. gRPC gives it back after sending, unless it is small.
func answerBuffer(size int) []byte {
	if mem.IsBelowBufferPoolingThreshold(size) {
		return make([]byte, size)
	}
	return *requestBuffers.Get(size)
}
