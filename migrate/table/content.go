package table

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding"
)

// sampleLen is how much of a text is used to recognise its form.
const sampleLen = 256 << 10

// binaryFormats lists files that are not text, by their first bytes, and says what to do about
// them.
var binaryFormats = []struct{ magic, problem string }{
	{"PK\x03\x04", "is a zip archive; unpack it and give the file inside"},
	{"\xD0\xCF\x11\xE0", "is an old Excel workbook (.xls); save it as .xlsx or CSV"},
	{"%PDF", "is a PDF; export the data as CSV or .xlsx"},
	{"BZh", "is compressed with bzip2; unpack it first"},
	{"\xFD7zXZ", "is compressed with xz; unpack it first"},
	{"\x28\xB5\x2F\xFD", "is compressed with zstd; unpack it first"},
	{"SQLite format 3", "is an SQLite database; export the table as CSV"},
	{"PAR1", "is a Parquet file; export it as CSV"},
}

// content is what the first pass over the whole input found out.
type content struct {
	blocks     *blocks
	sum        [sha256.Size]byte // of the raw input
	compressed bool
	charset    charset
	isUTF16    bool // by its byte order mark
	// These describe the decoded text.
	sample   string // the beginning
	length   int64
	lastByte byte
}

// readContent reads an input as UTF-8 or by its byte order mark. Any other input needs the name of
// its encoding. UTF-8 wins over that name, because a mapping for a bank's files must also fit a
// file that was saved again.
func readContent(fromStart func() io.Reader, encodingName string) (*content, error) {
	named, err := namedCharset(encodingName)
	if err != nil {
		return nil, err
	}
	c, err := scanContent(fromStart(), plainUTF8)
	if encodingName != "" && (errors.Is(err, encoding.ErrInvalidUTF8) || errors.Is(err, errNullBytes)) {
		c, err = scanContent(fromStart(), named)
	}
	if !errors.Is(err, encoding.ErrInvalidUTF8) {
		return c, err
	}
	text, err := new(content).open(fromStart())
	if err != nil {
		return nil, err
	}
	invalid := findInvalidWords(text)
	if encodingName != "" { // only a byte order mark overrides it
		return nil, fmt.Errorf("has the byte order mark of UTF-8, but line %d is not UTF-8. Correct that line", invalid.line)
	}
	return nil, invalid
}

// scanContent reads the whole input once. Some facts are certain only at its end, such as whether
// all of it is UTF-8, but are needed before the first row.
func scanContent(in io.Reader, charset charset) (*content, error) {
	c := &content{blocks: newBlocks(), charset: charset}
	text, err := c.open(io.TeeReader(in, c.blocks))
	if err != nil {
		return nil, err
	}
	buffered := bufio.NewReader(text)
	mark, err := buffered.Peek(2)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, gzipError(err, c.compressed)
	}
	c.isUTF16 = string(mark) == "\xFF\xFE" || string(mark) == "\xFE\xFF"
	if _, err := io.Copy(c, charset.decode(buffered)); errors.Is(err, errNullBytes) {
		return nil, err
	} else if err != nil {
		return nil, gzipError(err, c.compressed)
	}
	if _, err := io.Copy(c.blocks, in); err != nil { // data after the end of the compressed part
		return nil, err
	}
	c.sum = c.blocks.finish()
	if end := strings.LastIndexAny(c.sample, "\r\n"); c.length > sampleLen && end > 0 {
		// The last line may be incomplete.
		c.sample = c.sample[:end]
	}
	// Such a text would be one long header without rows.
	if firstLine, _, _ := strings.Cut(strings.TrimSpace(c.sample), "\n"); strings.Contains(strings.TrimSpace(firstLine), "\r") {
		return nil, errors.New("has the line ends of the old Mac OS, a carriage return alone. Save it as CSV UTF-8, " +
			`or convert it with tr '\r' '\n'`)
	}
	return c, nil
}

// Write takes the next part of the decoded text.
func (c *content) Write(p []byte) (int, error) {
	if bytes.IndexByte(p, 0) >= 0 {
		return 0, errNullBytes
	}
	if len(p) > 0 {
		c.sample += string(p[:min(len(p), sampleLen-len(c.sample))])
		c.length, c.lastByte = c.length+int64(len(p)), p[len(p)-1]
	}
	return len(p), nil
}

// open returns the decompressed input.
func (c *content) open(raw io.Reader) (io.Reader, error) {
	head := make([]byte, 16)
	n, err := io.ReadFull(raw, head)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		return nil, err
	}
	raw = io.MultiReader(bytes.NewReader(head[:n]), raw)
	for _, k := range binaryFormats {
		if bytes.HasPrefix(head[:n], []byte(k.magic)) {
			return nil, errors.New(k.problem)
		}
	}
	if c.compressed = bytes.HasPrefix(head[:n], []byte("\x1F\x8B")); !c.compressed {
		return raw, nil
	}
	unpacked, err := gzip.NewReader(raw)
	return unpacked, gzipError(err, true)
}

func gzipError(err error, compressed bool) error {
	if err == nil || !compressed {
		return err
	}
	return fmt.Errorf("the compressed data is damaged or cut short: %w", err)
}

// read returns the text again, or an error if the input has changed.
func (c *content) read(in io.Reader) (io.Reader, error) {
	in = newVerifyingReader(in, c.blocks)
	if c.compressed {
		unpacked, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		in = unpacked
	}
	return c.charset.decode(in), nil
}
