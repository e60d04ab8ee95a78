package proposal

import (
	"encoding/binary"

	"github.com/ballastdb/ballast/fsm/format"
)

// KindDailyLimit sets a ledger's daily limit for staff. It needs Version5.
const KindDailyLimit Kind = 27

// EncodeDailyLimit encodes a command that sets the daily limit of an existing ledger.
func EncodeDailyLimit(now int64, clusterVersion uint32, l format.DailyLimit) []byte {
	b := binary.LittleEndian.AppendUint64(begin(nil, KindDailyLimit, clusterVersion), uint64(l.Amount))
	return finish(appendLong(b, l.Ledger), now, 1)
}

func (r *reader) dailyLimit() (l format.DailyLimit) {
	l.Amount = int64(r.fixed64("daily limit"))
	r.check(l.Amount >= format.NoDailyLimit, "daily limit")
	l.Ledger = r.long("ledger", 1, format.MaxLedgerLen)
	return l
}
