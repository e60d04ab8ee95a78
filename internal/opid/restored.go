package opid

// The prefixes of the ids that ballast dropped apply gives to its own operations. The revenue
// report knows the last two.
const (
	Restored = "restored-"
	// StandIn begins the id of a grant that brings back credit that has expired.
	StandIn = Restored + "grant-"
	// Expiry begins the id of a void or a revocation that takes the place of an expiry.
	Expiry = Restored + "expiry-"
)
