package importer

// checkPastFlags refuses the settings with which a file of past payments could move money, or would
// get ids that no redelivery has.
func (o Options) checkPastFlags() error {
	switch {
	case !o.AlreadyBooked:
	case o.IDFromRow || o.Total:
		return &UsageError{Problem: "a past payment needs its own id, so that a redelivery or a dispute finds it: name that column with --id"}
	case o.KindIs != "credit" || o.Signed || o.Marks || o.twoColumns(),
		o.readsGrants() || o.readsPlans() || o.OpeningBalances || o.Expect != "":
		return &UsageError{Problem: "with --already-booked, each row is one payment: give --kind-is credit, and leave out " +
			"--opening-balances, --expect, and the flags for debits, grants and plans"}
	}
	return nil
}
