package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
)

// JavaScript cuts texts inside emoji, and then sends half of a surrogate pair.
func TestBrokenUnicode(t *testing.T) {
	s := open(t)
	s.account(`ann\ufffd`) // what a broken id would be read as
	s.account(`ann\ud83d\ude00`)
	s.want(200, "POST", "/v1/credits", `{"account": "ann\ufffd", "amount": "9.00"}`, "Idempotency-Key", "pay\ufffd")
	t.Run("bodies", s.sub(testBrokenNamesInBodies))
	t.Run("URLs and headers", s.sub(testBrokenNamesInURLs))
	t.Run("batches", s.sub(testBrokenNamesInBatches))
	t.Run("free text", s.sub(testBrokenFreeText))
	s.has(s.want(200, "GET", "/v1/accounts/ann%EF%BF%BD", ""), "posted=9.00")
}

func testBrokenNamesInBodies(s *site) {
	for _, c := range []struct{ path, body, field string }{
		{"accounts", `{"account": "bob\ud83d", "ledger": "usd"}`, "account"},
		{"accounts", `{"account": "key", "parent": "ann\ud83d"}`, "parent"},
		{"credits", `{"account": "ann\ud83e", "amount": "5.00"}`, "account"},
		{"credits", `{"account": "ann\ude00", "amount": "5.00"}`, "account"},
		{"charges", `{"account": "alice", "hold": "job\ud83d", "amount": "5.00"}`, "hold"},
		{"chargebacks", `{"payment": "pay\ud83d"}`, "payment"},
		{"ledgers", `{"name": "gems", "asset": "\ud83d", "scale": 0}`, "asset"},
		{"groups", `{"operations": [{"credit": {"account": "ann\ud83d", "amount": "5.00"}}]}`, "operations[0].credit.account"},
	} {
		answer := s.want(400, "POST", "/v1/"+c.path, c.body)
		if s.has(answer, "field="+c.field); !strings.Contains(fmt.Sprint(answer["detail"]), "half of a character") {
			s.t.Errorf("%s: %v", c.body, answer)
		}
	}
}

func testBrokenNamesInURLs(s *site) {
	for _, path := range []string{
		"accounts/ann%FF", "accounts/ann%ED%A0%BD/statement", "accounts/-?id=ann%FF", "accounts?prefix=ann%FF", "operations/pay%FF",
		"holds/job%FF", "ledgers/usd/report?accounts=ann%FF",
	} {
		s.want(400, "GET", "/v1/"+path, "")
	}
	s.want(400, "POST", "/v1/accounts/ann%FF/frozen", `{"frozen": true}`)
	for _, key := range []string{"pay\xff", "\"pay\xff\""} {
		s.want(400, "POST", "/v1/credits", `{"account": "ann\ufffd", "amount": "9.00"}`, "Idempotency-Key", key)
	}
}

func testBrokenNamesInBatches(s *site) {
	answers := s.want(200, "POST", "/v1/batch", `{"requests": [
		{"path": "/v1/credits", "key": "pay\ud83d", "body": {"account": "ann\ufffd", "amount": "9.00"}},
		{"path": "/v1/credits", "key": "b-2", "body": {"account": "ann\ud83d", "amount": "1.00"}},
		{"path": "/v1/accounts/ann\ud83d/frozen", "key": "b-3", "body": {"frozen": true}},
		{"path": "/v1/accounts/ann%FF/frozen", "key": "b-4", "body": {"frozen": true}},
		{"path": "/v1/credits", "key": "b-5\ud83d\ude00", "body": {"account": "ann😀", "amount": "1.00", "reference": "\ud83d"}}
	]}`)["answers"].([]any)
	for i, status := range []string{"400", "400", "400", "400", "200"} {
		s.has(answers[i].(map[string]any), "status="+status)
	}
}

func testBrokenFreeText(s *site) {
	s.want(200, "POST", "/v1/charges", `{"account": "ann😀", "amount": "0.50", "reference": "hi \ud83d"}`, "Idempotency-Key", "note")
	s.has(s.want(200, "GET", "/v1/operations/note", "")["entry"].(map[string]any), "reference=hi \ufffd")
	s.want(200, "POST", "/v1/accounts/alice/labels", `{"labels": {"name": "Al \ud83d"}}`)
	s.has(s.want(200, "GET", "/v1/accounts/alice", "")["labels"].(map[string]any), "name=Al \ufffd")
}
