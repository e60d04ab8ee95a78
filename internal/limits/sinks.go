package limits

// FailedEvents is how many failed events the cluster keeps for one sink.
const FailedEvents = 500
