package httpapi

import (
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	benchDebit   = `{"account": "customer-1042", "amount": "0.25", "reference": "run-7f3a"}`
	benchRequest = `{"path": "/v1/debits", "key": "01a2b3c4-d5e6-7f80-9a1b-2c3d4e5f6071", "body": ` + benchDebit + `}`
)

// debitReader returns a function that reads the body of a debit as addOperation does.
func debitReader(b *testing.B) func(body []byte) {
	kind := kindNamed("debit")
	input := fieldsOfKind(kind)
	return func(body []byte) {
		m := new(ballastv1.Operation).ProtoReflect()
		if err := new(reader).object(body, "", target{m.Mutable(kind).Message(), input}, target{m, details}); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkReadDebit(b *testing.B) {
	read, body := debitReader(b), []byte(benchDebit)
	b.ReportAllocs()
	for b.Loop() {
		read(body)
	}
}

func BenchmarkReadBatchOf100(b *testing.B) {
	read := debitReader(b)
	batch := []byte(`{"requests": [` + strings.Repeat(benchRequest+",", 99) + benchRequest + `]}`)
	b.ReportAllocs()
	for b.Loop() {
		requests, err := readBatch(batch)
		if err != nil {
			b.Fatal(err)
		}
		for _, request := range requests {
			body, err := new(item).readEnvelope(request)
			if err != nil {
				b.Fatal(err)
			}
			read(body)
		}
	}
}
