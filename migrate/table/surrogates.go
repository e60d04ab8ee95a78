package table

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// A workbook writes half of a surrogate pair as _xD83D_, which excelize drops, or as &#xD83D;,
// which becomes U+FFFD. Two names could become one, so this file finds the texts that have either.

var lostCharacter = regexp.MustCompile(`_x[dD][89a-fA-F][[:xdigit:]]{2}_|\x{FFFD}`)

// richText is the text of a cell as a workbook stores it.
type richText struct {
	Plain string   `xml:"t"`
	Runs  []string `xml:"r>t"`
}

func (t richText) isBroken() bool {
	return lostCharacter.MatchString(t.Plain) || slices.ContainsFunc(t.Runs, lostCharacter.MatchString)
}

// brokenSharedTexts returns the numbers of a workbook's shared texts that are broken.
func brokenSharedTexts(archive *zip.Reader, bookPath string) (map[int]bool, error) {
	path, err := relatedPart(archive, bookPath, func(_, kind string) bool { return strings.HasSuffix(kind, "/sharedStrings") })
	var part io.ReadCloser
	if err == nil {
		part, err = openPart(archive, path)
	}
	if errors.Is(err, fs.ErrNotExist) { // all texts stand in their cells
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer part.Close()
	decoder, broken := newXMLDecoder(part), map[int]bool{}
	for number := 0; ; {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return broken, nil
		}
		if err != nil {
			return nil, err
		}
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == "si" {
			var text richText
			if err := decoder.DecodeElement(&text, &start); err != nil {
				return nil, err
			}
			if text.isBroken() {
				broken[number] = true
			}
			number++
		}
	}
}
