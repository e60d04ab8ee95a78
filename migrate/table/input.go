package table

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// maxSpool limits the temporary copy of an input that can be read only once, in bytes.
	maxSpool = 64 << 30
	// writerTimeout is how long a named pipe may have no writer.
	writerTimeout = 2 * time.Second
)

// openInput opens a file so that it can be read repeatedly. Standard input and pipes can be read
// only once, so it copies them to a temporary file first. That file has no name, and disappears
// with the process.
func openInput(ctx context.Context, name string, stdin io.Reader) (*os.File, error) {
	if name == "-" {
		return spool(ctx, "standard input", stdin)
	}
	info, err := os.Stat(name) // check before opening, which could wait for a pipe's writer
	if err != nil {
		return nil, err
	}
	switch mode := info.Mode(); {
	case mode.IsRegular():
		return os.Open(name)
	case mode.IsDir():
		return nil, fmt.Errorf("%s is a directory; give one file", name)
	case mode&fs.ModeNamedPipe != 0:
		pipe, err := openPipe(ctx, name)
		if err != nil {
			return nil, err
		}
		defer pipe.Close()
		return spool(ctx, name, pipe)
	}
	return nil, fmt.Errorf("%s is not a regular file", name)
}

// openPipe opens a named pipe. Opening blocks until there is a writer. If none comes, this function
// briefly opens the pipe for writing itself, so that the blocked call returns.
func openPipe(ctx context.Context, name string) (*os.File, error) {
	type result struct {
		file *os.File
		err  error
	}
	opened := make(chan result, 1)
	go func() {
		file, err := os.Open(name)
		opened <- result{file, err}
	}()
	timer := time.NewTimer(writerTimeout)
	defer timer.Stop()
	problem := fmt.Errorf("%s is a pipe that nothing writes to", name)
	select {
	case r := <-opened:
		return r.file, r.err
	case <-ctx.Done():
		problem = ctx.Err()
	case <-timer.C:
	}
	if writer, err := os.OpenFile(name, os.O_WRONLY|unix.O_NONBLOCK, 0); err == nil {
		_ = writer.Close() // nothing was written
	}
	if r := <-opened; r.err == nil {
		_ = r.file.Close() // nothing was read
	}
	return nil, problem
}

// spool copies an input to a temporary file. It stops when ctx ends, even if the input sends
// nothing.
func spool(ctx context.Context, name string, in io.Reader) (*os.File, error) {
	file, err := os.CreateTemp("", "ballast-input-*")
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file for %s: %w (set TMPDIR to use another folder)", name, err)
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	copied := make(chan error, 1)
	go func() { // ends with the input, or after an interrupt with the process
		n, err := io.Copy(file, io.LimitReader(in, maxSpool+1))
		if err == nil && n > maxSpool {
			err = fmt.Errorf("%s is larger than %d GiB, which is the limit for a pipe; save the data to a file, "+
				"and give that file", name, maxSpool>>30)
		}
		copied <- err
	}()
	select {
	case err = <-copied:
	case <-ctx.Done():
		if closer, ok := in.(io.Closer); ok {
			_ = closer.Close() // ends a blocked read, if the input supports that
		}
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", name, err), file.Close())
	}
	return file, nil
}
