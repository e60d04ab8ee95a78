package table

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
	"golang.org/x/text/encoding/htmlindex"
)

// cellType is what a workbook says about a cell, apart from its value.
type cellType byte

const (
	textCell         cellType = 't'
	numberCell       cellType = 'n'
	dateCell         cellType = 'd' // a number that is shown as a date
	errorCell        cellType = 'e' // such as #N/A
	uncalculatedCell cellType = 'f' // a formula without a result
	brokenTextCell   cellType = 'b' // see surrogates.go
)

// cellTypes reads the types of a sheet's cells, row by row. Excelize tells them only after it has
// loaded the whole sheet into memory, so this reader runs beside its iterator over the values.
type cellTypes struct {
	io.Closer
	decoder *xml.Decoder
	// recalculate means that the workbook asks to be calculated when it is opened. Libraries that
	// cannot calculate set this, and store 0 as the result of each formula.
	recalculate bool
	isDate      func(style string) bool
	brokenTexts map[int]bool // by the number of a shared text

	ahead sheetRow // the first stored row that was not returned yet
	ended bool
}

type sheetRow struct {
	Number int         `xml:"r,attr"`
	Hidden bool        `xml:"hidden,attr"`
	Cells  []sheetCell `xml:"c"`
}

type sheetCell struct {
	Name    string    `xml:"r,attr"`
	Type    string    `xml:"t,attr"`
	Style   string    `xml:"s,attr"`
	Formula *struct{} `xml:"f"`
	Value   *string   `xml:"v"`
	Inline  richText  `xml:"is"`
}

// openCellTypes finds a sheet in the archive of a workbook.
func openCellTypes(archive *zip.Reader, sheet string) (*cellTypes, error) {
	bookPath, err := relatedPart(archive, "", func(_, kind string) bool { return strings.HasSuffix(kind, "/officeDocument") })
	if err != nil {
		bookPath = "xl/workbook.xml"
	}
	var book struct {
		Sheets []struct {
			Name string `xml:"name,attr"`
			ID   string `xml:"id,attr"`
		} `xml:"sheets>sheet"`
		Calculation struct {
			OnLoad bool `xml:"fullCalcOnLoad,attr"`
		} `xml:"calcPr"`
	}
	if err := decodePart(archive, bookPath, &book); err != nil {
		return nil, err
	}
	sheetID := ""
	for _, s := range book.Sheets {
		if s.Name == sheet {
			sheetID = s.ID
		}
	}
	sheetPath, err := relatedPart(archive, bookPath, func(id, _ string) bool { return id == sheetID })
	if err != nil {
		return nil, err
	}
	broken, err := brokenSharedTexts(archive, bookPath)
	if err != nil {
		return nil, err
	}
	part, err := openPart(archive, sheetPath)
	if err != nil {
		return nil, err
	}
	return &cellTypes{Closer: part, decoder: newXMLDecoder(part), recalculate: book.Calculation.OnLoad, brokenTexts: broken}, nil
}

// relatedPart returns the path of the first wanted part that the part at from refers to. An empty
// from is the archive itself.
func relatedPart(archive *zip.Reader, from string, wanted func(id, kind string) bool) (string, error) {
	var list struct {
		Relationships []struct {
			ID     string `xml:"Id,attr"`
			Type   string `xml:"Type,attr"`
			Target string `xml:"Target,attr"`
		} `xml:"Relationship"`
	}
	folder, name := path.Split(from)
	if err := decodePart(archive, folder+"_rels/"+name+".rels", &list); err != nil {
		return "", err
	}
	for _, r := range list.Relationships {
		if !wanted(r.ID, r.Type) {
			continue
		}
		target := strings.ReplaceAll(r.Target, `\`, "/")
		if absolute, ok := strings.CutPrefix(target, "/"); ok {
			return absolute, nil
		}
		return path.Join(folder, target), nil
	}
	return "", fs.ErrNotExist
}

// openPart opens a file of the archive. Some programs write its name in another letter case, or
// with backslashes.
func openPart(archive *zip.Reader, name string) (io.ReadCloser, error) {
	for _, file := range archive.File {
		if strings.EqualFold(strings.ReplaceAll(file.Name, `\`, "/"), name) {
			return file.Open()
		}
	}
	return nil, fmt.Errorf("%s: %w", name, fs.ErrNotExist)
}

func decodePart(archive *zip.Reader, name string, into any) error {
	part, err := openPart(archive, name)
	if err != nil {
		return err
	}
	defer part.Close()
	return newXMLDecoder(part).Decode(into)
}

func newXMLDecoder(in io.Reader) *xml.Decoder {
	decoder := xml.NewDecoder(in)
	decoder.CharsetReader = func(name string, in io.Reader) (io.Reader, error) {
		encoding, err := htmlindex.Get(name)
		if err != nil {
			return nil, err
		}
		return encoding.NewDecoder().Reader(in), nil
	}
	return decoder
}

// row returns the types of a row's cells by column, and whether the row is hidden. Call it with
// ascending numbers.
func (c *cellTypes) row(number int) (types []cellType, hidden bool, err error) {
	for !c.ended && c.ahead.Number < number {
		if err := c.advance(); err != nil {
			return nil, false, err
		}
	}
	if c.ahead.Number != number {
		return nil, false, nil
	}
	column := 0
	for _, cell := range c.ahead.Cells {
		column++
		if cell.Name != "" {
			if column, _, err = excelize.CellNameToCoordinates(cell.Name); err != nil {
				return nil, false, err
			}
		}
		for len(types) < column {
			types = append(types, textCell)
		}
		types[column-1] = c.typeOf(cell)
	}
	return types, c.ahead.Hidden, nil
}

// advance reads the next stored row.
func (c *cellTypes) advance() error {
	for {
		token, err := c.decoder.Token()
		if c.ended = errors.Is(err, io.EOF); c.ended {
			return nil
		}
		if err != nil {
			return err
		}
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == "row" {
			c.ahead = sheetRow{Number: c.ahead.Number + 1} // a row need not state its number
			return c.decoder.DecodeElement(&c.ahead, &start)
		}
	}
}

func (c *cellTypes) typeOf(cell sheetCell) cellType {
	switch {
	case cell.Formula != nil && !c.hasResult(cell):
		return uncalculatedCell
	case cell.Type == "e":
		return errorCell
	case (cell.Type == "" || cell.Type == "n") && c.isDate(cell.Style):
		return dateCell
	case cell.Type == "" || cell.Type == "n":
		return numberCell
	case c.hasBrokenText(cell):
		return brokenTextCell
	}
	return textCell
}

func (c *cellTypes) hasBrokenText(cell sheetCell) bool {
	switch {
	case cell.Value == nil:
		return cell.Inline.isBroken()
	case cell.Type == "s":
		number, err := strconv.Atoi(strings.TrimSpace(*cell.Value))
		return err == nil && c.brokenTexts[number]
	}
	return lostCharacter.MatchString(*cell.Value)
}

// hasResult reports whether the value of a formula was calculated.
func (c *cellTypes) hasResult(cell sheetCell) bool {
	switch {
	case cell.Value == nil:
		return false
	case *cell.Value == "":
		return cell.Type == "str" && !c.recalculate
	}
	return *cell.Value != "0" || !c.recalculate
}
