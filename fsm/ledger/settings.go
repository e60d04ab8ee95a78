package ledger

import (
	"encoding/binary"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
)

// encodeSettings writes the settings record, which is settingsBytes long: see
// fsm/ledger/README.md.
func encodeSettings(rec []byte, s Settings) {
	binary.LittleEndian.PutUint64(rec[8:], uint64(s.IDWindow))
	binary.LittleEndian.PutUint64(rec[16:], s.IDBudgetBytes)
	binary.LittleEndian.PutUint32(rec[24:], s.RefusedSharePercent)
	binary.LittleEndian.PutUint32(rec[28:], s.CheckpointInterval)
	binary.LittleEndian.PutUint64(rec[32:], s.AppliedIDBytes)
}

func decodeSettings(rec []byte) Settings {
	return Settings{
		IDWindow:            time.Duration(binary.LittleEndian.Uint64(rec[8:])),
		IDBudgetBytes:       binary.LittleEndian.Uint64(rec[16:]),
		RefusedSharePercent: binary.LittleEndian.Uint32(rec[24:]),
		CheckpointInterval:  binary.LittleEndian.Uint32(rec[28:]),
		AppliedIDBytes:      binary.LittleEndian.Uint64(rec[32:]),
	}
}
