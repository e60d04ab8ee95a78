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
			}
		}
	})
}
