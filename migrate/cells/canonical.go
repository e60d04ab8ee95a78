package cells

import (
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Canonical returns one text for all the ways in which a spreadsheet saves the same cell: 300,00
// and 300.0 are 300, and 14.10.26 is 2026-10-14. The result only serves to compare cells, and must
// not depend on the other cells of the column. So a number with two readings is taken to have a
// decimal point, and a date with two readings to start with the day.
//
// Operation ids are made from the result. If it changes for any input, rows are imported twice.
func Canonical(text string) string { return Unicode17.Canonical(text) }

// Canonical is the function Canonical in this version of Unicode.
func (u Unicode) Canonical(text string) string {
	text = u.Name(text)
	first, _ := utf8.DecodeRuneInString(text)
	_, _, startsWithMonth := monthName(text)
	if strings.ContainsFunc(text, digit) && (!unicode.IsLetter(first) || startsWithMonth) {
		if decimal, ok := plainNumber(text); ok {
			return CanonicalNumber(decimal)
		}
		var dates Dates
		dates.See(text, 1)
		order, _ := dates.Order() // with two readings, Read takes the day first
		if at, err := dates.Read(text, order, time.UTC); err == nil {
			return CanonicalTime(at)
		}
		if strings.Contains(text, ":") {
			if at, err := dates.Read("2000-01-01 "+text, AnyOrder, time.UTC); err == nil {
				return at.Format("15:04:05.999999999")
			}
		}
	}
	return strings.Join(strings.Fields(text), " ")
}

// plainNumber reads a number without a currency. It refuses blanks and underscores, which join the
// parts of a name or a code more often than they group digits.
func plainNumber(text string) (string, bool) {
	if strings.ContainsFunc(text, func(r rune) bool { return r == '_' || r == ' ' || unicode.IsLetter(r) && r != 'E' }) {
		return "", false
	}
	number, err := ReadNumber(text, Point)
	if err != nil {
		number, err = ReadNumber(text, Comma)
	}
	return number.Decimal, err == nil
}

// CanonicalNumber removes the zeros that do not change the value of a plain decimal.
func CanonicalNumber(decimal string) string {
	digits, negative := strings.CutPrefix(decimal, "-")
	whole, fraction, _ := strings.Cut(digits, ".")
	digits = strings.TrimSuffix(strings.TrimLeft(whole, "0")+"."+strings.TrimRight(fraction, "0"), ".")
	switch {
	case digits == "":
		return "0"
	case negative:
		return "-" + digits
	}
	return digits
}

// CanonicalTime returns a date as a spreadsheet's day number, so that it equals the same date in a
// workbook. A date with a time of day is returned in RFC 3339.
func CanonicalTime(at time.Time) string {
	const secondsPerDay = 24 * 60 * 60
	seconds := at.Unix() - DayZero1900.Unix()
	if seconds%secondsPerDay != 0 || at.Nanosecond() != 0 {
		return at.UTC().Format(time.RFC3339Nano)
	}
	return strconv.FormatInt(seconds/secondsPerDay, 10)
}
