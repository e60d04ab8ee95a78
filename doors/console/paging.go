package console

import (
	"iter"
	"strconv"

	"github.com/ballastdb/ballast/client"
)

// shortList is how many accounts or holds a list shows at a time.
const shortList = 20

// listPart is the part of a list that a page shows.
type listPart[T any] struct {
	Items []T
	// Next is the address of the page with the next part. It is empty if this is the last.
	Next string
}

// readPart reads the part of a list for the present page. The address has the number of items to
// pass over in a field.
func readPart[T any](v *pageRequest, field string, list func(...client.ReadOption) iter.Seq2[T, error]) (part listPart[T], _ error) {
	skip, _ := strconv.ParseUint(v.r.FormValue(field), 10, 31) // anything but a number starts at the first
	seen := uint64(0)
	for item, err := range list(v.read(client.WithPageSize(uint32(min(skip+shortList+1, 1000))))...) {
		if err != nil {
			return part, err
		}
		if len(part.Items) == shortList {
			part.Next = address(customerPath, "q", v.query, field, strconv.FormatUint(seen, 10))
			break
		}
		seen++
		if seen > skip {
			part.Items = append(part.Items, item)
		}
	}
	return part, nil
}
