package failover

import (
	"errors"
	"testing"
	"time"
)

func TestUsualAgain(t *testing.T) {
	const usual = 10 * time.Millisecond
	fault := time.Unix(0, 0)
	// Each letter is a second of writes: quick, slow, failed or waiting.
	for seconds, want := range map[string]int{"qqq": 0, "ssqqq": 2, "qsqqq": 2, "qwqqq": 2, "fffqqq": 3, "ssq": -1, "qsqsqs": -1, "www": -1} {
		p := &probe{}
		for at := time.Duration(0); at < time.Duration(len(seconds))*time.Second; at += probeEvery {
			w := write{began: fault.Add(at), ended: fault.Add(at + usual)}
			p.starts = append(p.starts, w.began)
			switch seconds[at/time.Second] {
			case 's':
				w.ended = w.ended.Add(1)
			case 'f':
				w.err = errors.New("failed")
			case 'w':
				continue
			}
			p.writes = append(p.writes, w)
		}
		again, ok := p.usualAgain(fault, usual)
		if ok != (want >= 0) || ok && again.Sub(fault) != time.Duration(want)*time.Second {
			t.Errorf("%s: %t after %v, want %d s", seconds, ok, again.Sub(fault), want)
		}
	}
}
