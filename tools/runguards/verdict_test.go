package main

import "testing"

func TestOnlyPassThenFailIsGood(t *testing.T) {
	for _, guarded := range []outcome{passed, failed, notRun} {
		for _, unguarded := range []outcome{passed, failed, notRun} {
			v := verdict{guarded: guarded, unguarded: unguarded}
			if want := guarded == passed && unguarded == failed; v.good() != want || (v.words() == "ok") != want {
				t.Errorf("guarded %s, unguarded %s: good %v, %q", guarded, unguarded, v.good(), v.words())
			}
		}
	}
}
