package sdk

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// library is one language's driver: a small program that makes calls with the library, and has no
// retries or rules of its own.
//
// A driver gets the client's timeout in seconds as its argument, and all else from the environment:
// the library's own variables, BALLAST_CHARGES_DIR, DRIVER_BILL_LATER and DRIVER_MAX_PENDING.
// A driver for gRPC connects to nothing but DRIVER_BALANCER, if that is set.
// It makes one client. It reads one call a line, starts each at once, and writes one answer a line
// when a call ends. At the end of its input it closes the client, and exits.
type library struct {
	name    string
	command []string
	env     []string
}

// libraries returns the libraries whose tools are installed.
func libraries(t *testing.T) (all []library) {
	t.Run("Python is installed", func(t *testing.T) {
		command := []string{python(t, "httptools"), inRepository(t, "sdk/python/tests/driver.py")}
		all = append(all, library{"python", command, []string{"PYTHONPATH=" + inRepository(t, "sdk/python/src")}})
	})
	t.Run("TypeScript is installed", func(t *testing.T) {
		all = append(all, library{"typescript", []string{"node", filepath.Join(typeScript(t), "test/driver.mjs")}, nil})
	})
	return append(all, goLibrary(t))
}

// call is a line of a driver's input.
type call struct {
	N int `json:"n"`
	// Call is one of these:
	//   - debit, credit: with Amount, Reference and perhaps ID.
	//   - hold: holds Amount for a block that captures Capture with Reference. Without Capture the
	//     block raises an error, and the call is done.
	//   - balance: answers with Available.
	//   - statement: answers with the Sequences of all pages.
	//   - watch: answers with the Sequences of the account's feed, up to the reference Until.
	//   - meter, add, close: opens the meter Job with the step Amount, adds Amount, perhaps
	//     as an Overrun, and closes it. The last answer has the Total.
	//   - begin, finish: holds Amount under ID for the block Job, and ends it with a charge. If
	//     the charge raises, the block catches the error and stays open, unless the error Escapes.
	//   - capture, leave: captures Amount, or else the whole hold, in the block Job, and ends the
	//     block without a charge. Only Python and TypeScript have these calls.
	//   - charge: charges Amount under ID, or for a Hold. Like finish, it answers with Pending,
	//     Uncharged and Error. After a PendingChargeError, any call has Pending and Request.
	//   - retry: makes a new attempt of the charge ID with retry_refused.
	//   - refund: queues a refund of the charge ID.
	//   - loss, repeat: answers with the Request of the account's last loss, and with its hold,
	//     code and day as the Message, and repeats such a Request. Java has neither call.
	//   - stats: answers with the client's Queued charges, with the sum of the account's final
	//     losses as Uncharged, and with the calls for the account that the hook has Traced.
	Call      string `json:"call"`
	Account   string `json:"account"`
	Amount    string `json:"amount,omitempty"`
	ID        string `json:"id,omitempty"`
	Reference string `json:"reference,omitempty"`
	Timeout   string `json:"timeout,omitempty"`
	Capture   string `json:"capture,omitempty"`
	PageSize  int    `json:"page_size,omitempty"`
	Until     string `json:"until,omitempty"`
	Job       string `json:"job,omitempty"`
	Overrun   bool   `json:"overrun,omitempty"`
	Escapes   bool   `json:"escapes,omitempty"`
	Hold      string `json:"hold,omitempty"`
	Code      int    `json:"code,omitempty"`
	EventTime string `json:"event_time,omitempty"`
	NoGrants  bool   `json:"no_grants,omitempty"`
	Request   string `json:"request,omitempty"`
	Rounding  string `json:"rounding,omitempty"`
}

// Outcomes of a call. The driver takes them from the class of the error alone.
const (
	done    = "done"
	refused = "refused"
	notDone = "not_done"
	unknown = "unknown"
	pending = "pending"
)

// answer is a line of a driver's output.
type answer struct {
	N       int
	Outcome string
	// Error is the name of the error's class.
	Error, Message   string
	ID, Request      string
	Asked, Available string
	Sequences        []uint64
	Pending          bool
	Uncharged, Total string
	Queued, Traced   int
}

// is returns an error unless the call has ended in one of these ways. A charge that is done ends as
// "pending" or as "0.50 uncharged", if that is so.
func (a answer) is(wanted ...string) error {
	how := a.Outcome
	if a.Pending {
		how = pending
	} else if a.Uncharged != "" && a.Uncharged != "0.00" {
		how = a.Uncharged + " uncharged"
	}
	if !slices.Contains(wanted, how) {
		return fmt.Errorf("got %+v, want %q", a, wanted)
	}
	return nil
}

// driver is a running driver.
type driver struct {
	mu      sync.Mutex
	command *exec.Cmd
	input   io.WriteCloser
	log     strings.Builder // complete once close has returned
	calls   int
	waiting map[int]chan answer
	ended   chan struct{}
}

// start starts the driver. It ends with the test.
func (l library) start(t *testing.T, timeout time.Duration, env ...string) *driver {
	t.Helper()
	command := exec.CommandContext(t.Context(), l.command[0], l.command[1:]...)
	command.Args = append(command.Args, fmt.Sprint(timeout.Seconds()))
	command.Env = append(append(os.Environ(), l.env...), env...)
	input, err := command.StdinPipe()
	must(t, err)
	output, err := command.StdoutPipe()
	must(t, err)
	d := &driver{command: command, input: input, waiting: map[int]chan answer{}, ended: make(chan struct{})}
	command.Stderr = io.MultiWriter(t.Output(), &d.log)
	must(t, command.Start())
	go d.read(output)
	t.Cleanup(func() {
		<-d.ended
		_ = command.Wait() // the test's context has killed it
	})
	return d
}

// kill ends the driver with SIGKILL.
func (d *driver) kill(t *testing.T) {
	t.Helper()
	must(t, d.command.Process.Kill())
	<-d.ended
}

// close lets the driver close its client, and returns its log.
func (d *driver) close(t *testing.T) string {
	t.Helper()
	must(t, d.input.Close())
	<-d.ended
	must(t, d.command.Wait())
	return d.log.String()
}

func (d *driver) read(output io.Reader) {
	defer close(d.ended)
	for lines := json.NewDecoder(output); ; {
		var a answer
		if lines.Decode(&a) != nil {
			return
		}
		d.mu.Lock()
		d.waiting[a.N] <- a
		d.mu.Unlock()
	}
}

// do makes a call and waits for its answer. Many goroutines may do that at once.
func (d *driver) do(c call) answer {
	answered := make(chan answer, 1)
	d.mu.Lock()
	d.calls++
	c.N, d.waiting[d.calls] = d.calls, answered
	d.mu.Unlock()
	err := json.NewEncoder(d.input).Encode(c) // one write of a short line, which a pipe keeps whole
	select {
	case a := <-answered:
		return a
	case <-d.ended:
		return answer{Outcome: "crash", Message: fmt.Sprint("the driver has ended: ", err)}
	case <-time.After(2 * patience):
		return answer{Outcome: "crash", Message: "the call does not end"}
	}
}
