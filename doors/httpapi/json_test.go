package httpapi

import (
	"bytes"
	"encoding/json"
	"testing"
	"unicode/utf8"
)

// Objects are split, and texts are read and written, as encoding/json does it.
func FuzzJSON(f *testing.F) {
	for _, seed := range []string{
		`{}`, ` { "a" : 1 , "b":[{"c":"]}\"\\"}, null],"\u00e4":"<\n>" ,"d":-1.5e3} `, `{"a":1,"\u0061":2}`, `{"a":true}x`, `{"a"`, `null`,
		`{"a":"\ud83d","b":"\ud83d\ude00\ude00x","c":"\ud83d\u0041"}`, `{"a":1,}`, `{"a":1]`, `{"a"}`, `{1:2}`, `{"a":1}}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if want, _ := json.Marshal(string(data)); !bytes.Equal(appendText(nil, string(data)), want) {
			t.Errorf("wrote %s, want %s", appendText(nil, string(data)), want)
		}
		got, err := properties(data, "")
		var want map[string]json.RawMessage
		valid := json.Unmarshal(data, &want) == nil && want != nil
		switch {
		case !utf8.Valid(data): // call.body refuses it
		case err != nil:
			if repeated := bytes.Count(data, []byte(":")) > len(want); valid && !repeated && len(want) <= 100 {
				t.Errorf("refused: %v", err)
			}
		case !valid || len(got) != len(want):
			t.Errorf("got %v, want %s", got, want)
		default:
			for _, p := range got {
				if !bytes.Equal(p.value, want[p.name]) {
					t.Errorf("%s is %s, want %s", p.name, p.value, want[p.name])
				}
				var wantText string
				if text, isText := unquote(p.value); isText && (json.Unmarshal(p.value, &wantText) != nil || text != wantText) {
					t.Errorf("%s is read as %q, want %q", p.value, text, wantText)
				}
			}
		}
	})
}

// A batch is accepted only if it is JSON, and has as many requests as encoding/json finds.
func FuzzBatch(f *testing.F) {
	for _, seed := range []string{
		`{"requests":[{"key":"a","key":"b"},1,[{}],{}]}`, `{"requests":[{}}}`, `{"requests":[{},]}`, `{"requests":[{"a"`,
		`{"requests":[{}],"requests":[{}]}`, `{"requests":{}}`, `{"requests":[{}]}x`, `{"requests"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := readBatch(data)
		var want map[string][]json.RawMessage
		if err == nil && (json.Unmarshal(data, &want) != nil || len(want) != 1 || len(want["requests"]) != len(got)) {
			t.Errorf("got %d requests, want %s", len(got), want)
		}
	})
}
