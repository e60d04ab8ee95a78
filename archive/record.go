package archive

import (
	"encoding/binary"
	"errors"
)

// Record is an entry in a log object, or a page in an object of pages.
type Record struct {
	// Tag is raft's type of the entry, or the page's table.
	Tag uint8
	// Number is the entry's term, or the page's number.
	Number uint64
	Data   []byte
}

// recordHeader is the size of tag 1 | number 8 | length of the data 4.
const recordHeader = 13

// Append appends the encoded record.
func (r Record) Append(to []byte) []byte {
	to = binary.LittleEndian.AppendUint64(append(to, r.Tag), r.Number)
	return append(binary.LittleEndian.AppendUint32(to, uint32(len(r.Data))), r.Data...)
}

// Records parses the content of an object. The records' data alias it.
func Records(content []byte) (records []Record, err error) {
	for len(content) >= recordHeader {
		end := recordHeader + uint64(binary.LittleEndian.Uint32(content[9:]))
		if end > uint64(len(content)) {
			break
		}
		records = append(records, Record{Tag: content[0], Number: binary.LittleEndian.Uint64(content[1:]), Data: content[recordHeader:end:end]})
		content = content[end:]
	}
	if len(content) > 0 {
		return nil, errors.New("the object's last record is cut off")
	}
	return records, nil
}
