package format

// MaxCallerLen is the longest name of a caller, in bytes.
const MaxCallerLen = 80

// callerBytes is the most that a caller adds to an entry: name | length 1.
const callerBytes = MaxCallerLen + 1

// appendCaller encodes a name and then its length, because entries are read from both ends.
func appendCaller(dst, caller []byte) []byte {
	return append(append(dst, caller...), byte(len(caller)))
}

// cutCaller decodes the caller at the end of b, and returns what comes before it.
func (e *Entry) cutCaller(b []byte) ([]byte, error) {
	end := len(b) - 1
	if end < 0 || b[end] == 0 || int(b[end]) > min(end, MaxCallerLen) {
		return nil, corrupt("the caller's name must have 1 to %d bytes and fit into the remaining %d bytes", MaxCallerLen, len(b))
	}
	start := end - int(b[end])
	e.Caller = b[start:end:end]
	return b[:start], nil
}

// SystemCaller is the caller of the entries that carry no caller's operation, such as expiries and
// renewals.
const SystemCaller = "system"

// IsAutomatic reports whether the state has written the entry by itself. It is false for entries
// from before cluster version 4.
func (e *Entry) IsAutomatic() bool { return string(e.Caller) == SystemCaller }

// PersonPrefix starts the caller of a person who is signed in to the console.
const PersonPrefix = "console:"

// DailyLimit is the most that each person may give as goodwill and refunds on one day in UTC.
type DailyLimit struct {
	Ledger string
	// Amount is in minor units, or NoDailyLimit.
	Amount int64
}

// NoDailyLimit is the Amount of a ledger without a limit.
const NoDailyLimit = -1
