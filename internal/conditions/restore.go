package conditions

// OfRestore returns the condition of a restored cluster whose workers wait. Only an operator knows
// whether a cluster with a new id replaces the old one, so its advice has a condition.
func OfRestore(mayBeCopy bool) Condition {
	if mayBeCopy {
		return WorkersWait.New("%s", WorkersWait.Cause)
	}
	return RestoreUnfinished.New("%s", RestoreUnfinished.Cause)
}
