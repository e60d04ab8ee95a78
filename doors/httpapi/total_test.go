package httpapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/feature"
)

const totalCap = `{"calendar_caps": [{"period": "total", "limit": "2.00"}]}`

func TestTotalCap(t *testing.T) {
	s := openAt(t, feature.OldestServed)
	s.funded("ann")
	for _, window := range []string{`"timezone": "Asia/Tokyo"`, `"from": "2027-03-01"`} {
		body := `{"calendar_caps": [{"period": "total", "limit": "2.00", ` + window + `}]}`
		s.says(s.want(400, "POST", "/v1/accounts/ann/caps", body), "counts from when it is set")
	}
	s.want(200, "POST", "/v1/accounts/ann/caps", totalCap)
	s.want(200, "POST", "/v1/debits", `{"account": "ann", "amount": "1.50"}`)

	if read := fmt.Sprint(s.want(200, "GET", "/v1/accounts/ann", "")); !strings.Contains(read, "resets_at:2262-") {
		t.Errorf("released libraries need resets_at, and the account is %s", read)
	}
	s.want(200, "POST", "/v1/accounts/ann/caps",
		`{"calendar_caps": [{"period": "total", "limit": "2", "timezone": "UTC", "from": "2001-01-01"}]}`)
	refusal := s.want(422, "POST", "/v1/debits", `{"account": "ann", "amount": "0.51"}`)
	s.says(refusal, "the cap of 2.00/total never resets")
	if text := fmt.Sprint(refusal); strings.Contains(text, "room_at") {
		t.Errorf("the refusal names a time: %s", text)
	}

	const daily = `{"calendar_caps": [{"period": "day", "limit": "2.00"}], "replace": true}`
	replaced := fmt.Sprint(s.want(200, "POST", "/v1/accounts/ann/caps", daily))
	if !strings.Contains(replaced, "removed:[total]") {
		t.Errorf("the answer does not name the total cap as removed: %s", replaced)
	}
}
