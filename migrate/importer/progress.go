package importer

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/ballastdb/ballast/internal/render"
)

// Progress receives the progress of an import. Its methods may be called from many goroutines. Done
// is called once, at the end.
type Progress interface {
	// Start is called before the first row.
	Start(total int64)
	// Add reports that n more rows were answered.
	Add(n int64)
	// Note shows a message to the user.
	Note(text string)
	// Done is called at the end.
	Done()
}

type silent struct{}

func (silent) Start(int64) {}
func (silent) Add(int64)   {}
func (silent) Note(string) {}
func (silent) Done()       {}

// NewLines writes progress as plain lines, at most one every two seconds. Use it for anything but a
// terminal.
func NewLines(out io.Writer) Progress { return &plainLines{out: out, clock: time.Now} }

type plainLines struct {
	out   io.Writer
	clock func() time.Time

	mu          sync.Mutex
	total, done int64
	begun, last time.Time
}

func (p *plainLines) Start(total int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total, p.begun, p.last = total, p.clock(), p.clock()
	fmt.Fprintf(p.out, "importing %s\n", render.Count(int(total), "row", "rows"))
}

func (p *plainLines) Add(n int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done += n
	if now := p.clock(); now.Sub(p.last) >= noteEvery {
		p.last = now
		fmt.Fprintf(p.out, "%d of %d rows, %.0f a second\n", p.done, p.total, float64(p.done)/now.Sub(p.begun).Seconds())
	}
}

func (p *plainLines) Note(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	fmt.Fprintln(p.out, text)
}

func (p *plainLines) Done() {}

// NewBar draws a progress bar on a terminal.
func NewBar(out io.Writer) Progress { return &bar{out: out} }

type bar struct {
	out io.Writer

	mu  sync.Mutex
	bar *progressbar.ProgressBar
}

func (b *bar) Start(total int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.bar = progressbar.NewOptions64(total, progressbar.OptionSetWriter(b.out), progressbar.OptionSetDescription("importing"),
		progressbar.OptionShowCount(), progressbar.OptionShowIts(), progressbar.OptionSetItsString("rows"),
		progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionFullWidth())
}

// Drawing errors are ignored: an import must not stop because its progress bar cannot be drawn.

func (b *bar) Add(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	_ = b.bar.Add64(n)
}

func (b *bar) Note(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bar != nil {
		_ = b.bar.Clear()
	}
	fmt.Fprintln(b.out, text)
	if b.bar != nil {
		_ = b.bar.RenderBlank()
	}
}

func (b *bar) Done() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bar != nil {
		_ = b.bar.Exit()
		fmt.Fprintln(b.out)
	}
}
