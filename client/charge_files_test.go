package client

import (
	"encoding/json"
	"testing"
)

const goldenCharge = `{"version":1,"id":"sms-1","account":"alice","amount":8,"reference":"r","code_name":"sms",
	"event_time":5,"hold":"made","held":10}`

func TestAChargeOfVersion1IsRead(t *testing.T) {
	want := chargeRecord{ID: "sms-1", Account: "alice", Amount: 8, Reference: "r", CodeName: "sms", EventTime: 5, Hold: holdMade, Held: 10}
	if got, err := parseCharge([]byte(goldenCharge)); got != want {
		t.Errorf("got %+v: %v", got, err)
	}
}

func FuzzParseCharge(f *testing.F) {
	f.Add([]byte(goldenCharge))
	f.Add([]byte(`{"version":1,"id":"a","hold":"made"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		record, err := parseCharge(text)
		if err != nil {
			return
		}
		written, err := json.Marshal(chargeFile{Version: fileVersion, chargeRecord: record})
		if err != nil {
			t.Fatal(err)
		}
		if again, err := parseCharge(written); again != record || record.Amount < 1 || record.ID == "" {
			t.Errorf("%+v became %+v: %v", record, again, err)
		}
	})
}
