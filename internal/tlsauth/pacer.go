package tlsauth

import "runtime"

// handshakesPerTurn is how many handshakes of one port may wait for a processor.
const handshakesPerTurn = 16

// pacer keeps a burst of handshakes from delaying heartbeats. Go runs goroutines in the order in
// which they wake, and signing for a thousand callers can take longer than an election's timeout.
// Each port has its own pacer, so that members do not queue behind callers.
type pacer chan struct{}

func newPacer() pacer { return make(pacer, handshakesPerTurn) }

// wait lets other goroutines run first. It holds nothing afterwards, so a caller that stalls
// delays no other caller.
func (p pacer) wait() {
	p <- struct{}{}
	runtime.Gosched()
	<-p
}
