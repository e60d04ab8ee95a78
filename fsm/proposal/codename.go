package proposal

import (
	"encoding/binary"

	"github.com/ballastdb/ballast/fsm/codenames"
	"github.com/ballastdb/ballast/internal/limits"
)

// KindNameCode gives a code a name. It needs Version3.
const KindNameCode Kind = 19

// EncodeNameCode encodes a command that gives a code a name.
func EncodeNameCode(now int64, clusterVersion uint32, c codenames.Change) ([]byte, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	rename := byte(0)
	if c.Rename {
		rename = 1
	}
	b := append(binary.LittleEndian.AppendUint32(begin(nil, KindNameCode, clusterVersion), c.Code), rename)
	return finish(appendLong(appendLong(b, c.Ledger), c.Name), now, 1), nil
}

func (r *reader) codeName() (c codenames.Change) {
	c.Code = r.fixed32("code")
	r.check(c.Code != 0, "code")
	rename := r.byte("rename")
	r.check(rename <= 1, "rename")
	c.Rename = rename == 1
	c.Ledger = r.long("ledger", 1, limits.Ledger)
	c.Name = r.long("name of a code", 1, limits.CodeName)
	return c
}
