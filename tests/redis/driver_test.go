package redis

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
)

// request is a line of JSON to a driver. With Settings it makes a client, with a Call it uses the
// client, and with neither it closes it. Only calls are answered, in any order: by a line with the
// same id and the fields of an answer.
type request struct {
	Client   int64     `json:"client"`
	Settings *settings `json:"settings,omitempty"`
	Call     *call     `json:"call,omitempty"`
	ID       int64     `json:"id"`
}

// driver is a process that calls a library of another language.
type driver struct {
	numbers atomic.Int64
	waiting sync.Map // a chan answer for each id
	ended   chan struct{}

	mu    sync.Mutex
	input *json.Encoder
}

// startDriver starts a driver that ends with the test.
func startDriver(t testing.TB, interpreter, program string) *driver {
	process := exec.CommandContext(t.Context(), interpreter, program)
	process.Stderr = os.Stderr
	input, err := process.StdinPipe()
	must(t, err)
	output, err := process.StdoutPipe()
	must(t, err)
	must(t, process.Start())
	d := &driver{input: json.NewEncoder(input), ended: make(chan struct{})}
	go func() {
		defer close(d.ended)
		for lines := json.NewDecoder(output); ; {
			var line struct {
				ID int64
				answer
			}
			if lines.Decode(&line) != nil {
				return
			}
			if waiting, found := d.waiting.LoadAndDelete(line.ID); found {
				waiting.(chan answer) <- line.answer
			}
		}
	}()
	t.Cleanup(func() {
		<-d.ended
		_ = process.Wait() // the end of the test killed it
	})
	return d
}

func (d *driver) send(r request) {
	d.mu.Lock()
	defer d.mu.Unlock()
	_ = d.input.Encode(r) // if the process has ended, calls report it
}

func (d *driver) connect(t *testing.T, s settings) sender {
	client := d.numbers.Add(1)
	d.send(request{Client: client, Settings: &s})
	t.Cleanup(func() { d.send(request{Client: client}) })
	return d.sender(client)
}

func (d *driver) sender(client int64) sender {
	return func(ctx context.Context, c call) answer {
		id, answered := d.numbers.Add(1), make(chan answer, 1)
		d.waiting.Store(id, answered)
		d.send(request{Client: client, Call: &c, ID: id})
		select {
		case a := <-answered:
			return a
		case <-d.ended:
			return answer{Refused: "the driver has ended"}
		case <-ctx.Done():
			return answer{Lost: ctx.Err().Error()}
		}
	}
}
