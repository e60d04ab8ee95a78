package httpapi

import "strconv"

const (
	probeHeader  = "Ballast-Probe"
	silentHeader = "Ballast-Silent-Members"
)

// answerProbe tells a caller that asks how many members are silent. Behind a load balancer, the
// caller cannot otherwise tell a request that is stuck from a request that is slow.
func (c *call) answerProbe() {
	if c.config.SilentMembers != nil && c.r.Header.Get(probeHeader) != "" {
		c.w.Header().Set(silentHeader, strconv.Itoa(c.config.SilentMembers()))
	}
}
