package table

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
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
	encoding   encoding.Encoding // nil: UTF-8
	// name is the encoding's name for people. guessed means that other single-byte encodings would
	// also have been possible.
	name     string
	guessed  bool
	sample   string // the beginning, decoded
	whole    bool   // the sample is the whole text
	macLines bool
}

// scanContent reads the whole input once. Some facts are certain only at its end, such as whether
// all of it is UTF-8, but are needed before the first row.
func scanContent(in io.Reader, wanted string) (*content, error) {
	c := &content{blocks: newBlocks()}
	text, err := c.open(io.TeeReader(in, c.blocks))
	if err != nil {
		return nil, err
	}
	var first bytes.Buffer
	var rest byteStats
	if _, err := io.CopyN(&first, text, sampleLen); err != nil && !errors.Is(err, io.EOF) {
		return nil, gzipError(err, c.compressed)
	}
	rest.see(first.Bytes())
	if _, err := io.Copy(&rest, text); err != nil {
		return nil, gzipError(err, c.compressed)
	}
	if _, err := io.Copy(c.blocks, in); err != nil { // data after the end of the compressed part
		return nil, err
	}
	c.sum = c.blocks.finish()
	if err := c.findEncoding(first.Bytes(), &rest, wanted); err != nil {
		return nil, err
	}
	c.whole = rest.total <= sampleLen
	decoded, err := io.ReadAll(c.decode(bytes.NewReader(first.Bytes())))
	if err != nil {
		return nil, err
	}
	c.sample = string(decoded)
	if end := strings.LastIndexAny(c.sample, "\r\n"); !c.whole && end > 0 {
		// The last line may be incomplete.
		c.sample = c.sample[:end]
	}
	c.macLines = hasMacLines(c.sample)
	return c, nil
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

// byteStats collects what distinguishes encodings.
type byteStats struct {
	total     int64
	invalid   bool   // it is not UTF-8
	cut       []byte // an incomplete character at the end of the last part
	zeros     [2]int // at even and odd positions
	undefined bool   // has bytes that are undefined in Windows-1252
	// characters are those of several bytes in UTF-8, strays are bytes that belong to none.
	characters, strays int
	// run counts adjacent bytes such as letters with accents have. Four in a row are no Western
	// word.
	run, longest int
}

// Write implements io.Writer.
func (s *byteStats) Write(p []byte) (int, error) {
	s.see(p)
	return len(p), nil
}

func (s *byteStats) see(p []byte) {
	if !s.invalid {
		joined := p
		if len(s.cut) > 0 {
			joined = slices.Concat(s.cut, p)
		}
		end := len(joined)
		for i := 1; i < utf8.UTFMax && i <= len(joined); i++ {
			if last := joined[len(joined)-i]; utf8.RuneStart(last) {
				if !utf8.FullRune(joined[len(joined)-i:]) {
					end = len(joined) - i
				}
				break
			}
		}
		s.invalid = !utf8.Valid(joined[:end])
		s.cut = slices.Clone(joined[end:])
	}
	for i := 0; i < len(p); {
		size := 1
		if p[i] >= utf8.RuneSelf {
			if _, size = utf8.DecodeRune(p[i:]); size > 1 {
				s.characters++
			} else {
				s.strays++
			}
		}
		i += size
	}
	if s.invalid || bytes.IndexByte(p, 0) >= 0 {
		for i, b := range p {
			if s.run++; b <= 0xA0 || i > 0 && p[i-1] == b {
				s.run = 0
			}
			s.longest = max(s.longest, s.run)
			switch b {
			case 0:
				s.zeros[(s.total+int64(i))%2]++
			case 0x81, 0x8D, 0x8F, 0x90, 0x9D:
				s.undefined = true
			}
		}
	}
	s.total += int64(len(p))
}

// findEncoding decides the encoding of the text.
func (c *content) findEncoding(first []byte, all *byteStats, wanted string) error {
	zeros := all.zeros[0] + all.zeros[1]
	switch {
	case wanted != "":
		found, err := htmlindex.Get(wanted)
		if err != nil {
			return fmt.Errorf("--encoding %s is not known; examples are utf-8, windows-1252, iso-8859-2, macintosh, shift_jis", wanted)
		}
		c.encoding, c.name = found, strings.ToLower(wanted)
	case bytes.HasPrefix(first, []byte{0xFF, 0xFE}), zeros > 0 && all.zeros[0] == 0 && int64(zeros)*4 > all.total:
		c.encoding, c.name = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16"
		if !bytes.HasPrefix(first, []byte{0xFF, 0xFE}) {
			c.encoding = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
		}
	case bytes.HasPrefix(first, []byte{0xFE, 0xFF}), zeros > 0 && all.zeros[1] == 0 && int64(zeros)*4 > all.total:
		c.encoding, c.name = unicode.UTF16(unicode.BigEndian, unicode.UseBOM), "UTF-16"
		if !bytes.HasPrefix(first, []byte{0xFE, 0xFF}) {
			c.encoding = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
		}
	case zeros > 0:
		return errors.New("is not text: it contains null bytes")
	case !all.invalid && len(all.cut) == 0:
		c.name = "UTF-8"
	case all.characters > all.strays:
		return errors.New("is UTF-8 with damaged characters; correct them, or give --encoding utf-8 to read each damaged character as \uFFFD")
	case all.undefined, all.longest > 3:
		return errors.New("is neither UTF-8 nor Windows-1252; name its encoding with --encoding, such as iso-8859-2, windows-1251, " +
			"gbk or macintosh")
	default:
		c.encoding, c.name, c.guessed = charmap.Windows1252, "Windows-1252", true
	}
	return nil
}

// decode converts the text to UTF-8 without a byte order mark.
func (c *content) decode(text io.Reader) io.Reader {
	if c.encoding != nil {
		text = c.encoding.NewDecoder().Reader(text)
	}
	return skipBOM(text)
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
	text := c.decode(in)
	if c.macLines {
		text = &macLines{Reader: text}
	}
	return text, nil
}

// hasMacLines reports whether the first line ends with a carriage return alone. Such a text may
// still have line feeds, in cells or at its end.
func hasMacLines(sample string) bool {
	quoted := false
	for i, c := range sample {
		if c == '"' {
			quoted = !quoted
		} else if !quoted && (c == '\r' || c == '\n') {
			return !strings.HasPrefix(strings.TrimLeft(sample[i:], "\r"), "\n")
		}
	}
	return !strings.Contains(sample, "\n")
}

// macLines converts carriage returns to line feeds. A line feed after one is the same line end.
type macLines struct {
	io.Reader
	last byte
}

func (m *macLines) Read(p []byte) (int, error) {
	n, err := m.Reader.Read(p)
	out := p[:0]
	for _, b := range p[:n] {
		if b == '\r' {
			out = append(out, '\n')
		} else if b != '\n' || m.last != '\r' {
			out = append(out, b)
		}
		m.last = b
	}
	return len(out), err
}
