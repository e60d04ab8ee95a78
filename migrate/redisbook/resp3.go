package redisbook

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strconv"

	"github.com/gomodule/redigo/redis"
)

// DialRESP3 is like Dial, but the connection speaks RESP3. A push arrives as a list, a map as a
// list of names and values.
func (s *Server) DialRESP3(ctx context.Context) (redis.Conn, error) {
	raw, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	conn, err := s.begin(ctx, &resp3Conn{Conn: raw, in: bufio.NewReader(raw)})
	if err != nil {
		return nil, err
	}
	if _, err := redis.DoContext(conn, ctx, "HELLO", 3); err != nil {
		_ = conn.Close() // the first error says more
		return nil, err
	}
	return conn, nil
}

// resp3Conn translates the replies that tracking needs to RESP2, because redigo reads nothing else.
// Other types of RESP3 pass unchanged, and redigo refuses them.
type resp3Conn struct {
	net.Conn
	in   *bufio.Reader
	line []byte // the rest of a translated line
	bulk int    // bytes of a bulk string that have yet to pass, with its line end
}

func (c *resp3Conn) Read(p []byte) (int, error) {
	if len(c.line) == 0 && c.bulk > 0 {
		n, err := c.in.Read(p[:min(len(p), c.bulk)])
		c.bulk -= n
		return n, err
	}
	if len(c.line) == 0 {
		if err := c.translateLine(); err != nil {
			return 0, err
		}
	}
	n := copy(p, c.line)
	c.line = c.line[n:]
	return n, nil
}

func (c *resp3Conn) translateLine() error {
	line, err := c.in.ReadSlice('\n')
	if err != nil {
		return err
	}
	if len(line) < len("_\r\n") {
		return io.ErrUnexpectedEOF
	}
	length, lengthErr := strconv.ParseUint(string(line[1:len(line)-2]), 10, 30)
	switch kind := line[0]; {
	case kind == '_':
		line = []byte("*-1\r\n")
	case lengthErr != nil:
	case kind == '$':
		c.bulk = int(length) + len("\r\n")
	case kind == '>', kind == '~':
		line = fmt.Appendf(nil, "*%d\r\n", length)
	case kind == '%':
		line = fmt.Appendf(nil, "*%d\r\n", 2*length)
	}
	c.line = line
	return nil
}
