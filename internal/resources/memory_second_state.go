package resources

// estimateErrorPart: a second state may take 1/estimateErrorPart more memory than was estimated.
const estimateErrorPart = 16

// FitsBeside reports whether a second state of this many bytes fits in memory beside the current
// state. It counts the operation ids that are remembered, and not the room that is kept for them.
func (k *MemoryMonitor) FitsBeside(second uint64) bool {
	limit := k.Usage().Limit.Bytes
	current := k.cfg.State()
	need := current.Lasting + current.IDs + second + second/estimateErrorPart + apart(limit)
	return limit == 0 || need <= limit
}
