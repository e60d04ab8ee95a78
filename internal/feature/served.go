package feature

import "fmt"

// OldestServed is the oldest cluster version at which members take operations. It is the newest
// version of the previous release. Below it, members still open, replay and restore their data, and
// answer reads and operators.
const OldestServed = 13

// RaiseCommand is the command that takes a cluster to OldestServed.
var RaiseCommand = fmt.Sprint("ballast cluster raise-version ", OldestServed)

// NotServed says why a cluster below OldestServed takes no operations.
func NotServed(version uint32) string {
	return fmt.Sprintf("the cluster has version %d, and this release takes operations only from version %d on", version, OldestServed)
}
