package redis

import (
	"fmt"
	"strconv"
	"strings"
)

// reply is one answer, independent of the protocol's version.
type reply struct {
	kind   replyKind
	isShed bool // the error is due to an overload
	text   string
	number int64
	parts  []reply
}

type replyKind uint8

const (
	statusReply replyKind = iota
	errorReply
	numberReply
	textReply
	decimalReply
	nullReply
	nullListReply
	listReply
	pairsReply     // alternating names and values
	pushReply      // a list that version 3 distinguishes from answers
	severalReplies // several answers to one command
)

var okay = status("OK")

func status(text string) reply         { return reply{kind: statusReply, text: text} }
func number(n int64) reply             { return reply{kind: numberReply, number: n} }
func text(s string) reply              { return reply{kind: textReply, text: s} }
func decimal(s string) reply           { return reply{kind: decimalReply, text: s} }
func list(parts ...reply) reply        { return reply{kind: listReply, parts: parts} }
func pairs(parts ...reply) reply       { return reply{kind: pairsReply, parts: parts} }
func failure(f string, a ...any) reply { return reply{kind: errorReply, text: fmt.Sprintf(f, a...)} }

// singleLine removes line breaks from a text that has to fit on one line.
var singleLine = strings.NewReplacer("\r", " ", "\n", " ")

// append encodes the reply. resp3 selects version 3 of the protocol.
func (r reply) append(to []byte, resp3 bool) []byte {
	switch r.kind {
	case statusReply:
		return appendCRLF(append(append(to, '+'), singleLine.Replace(r.text)...))
	case errorReply:
		return appendCRLF(append(append(to, '-'), singleLine.Replace(r.text)...))
	case numberReply:
		return appendHeader(to, ':', r.number)
	case decimalReply:
		if resp3 {
			return appendCRLF(append(append(to, ','), r.text...))
		}
		fallthrough
	case textReply:
		return appendCRLF(append(appendHeader(to, '$', int64(len(r.text))), r.text...))
	case nullReply, nullListReply:
		switch {
		case resp3:
			return append(to, "_\r\n"...)
		case r.kind == nullListReply:
			return append(to, "*-1\r\n"...)
		}
		return append(to, "$-1\r\n"...)
	case severalReplies:
	case pushReply:
		if resp3 {
			to = appendHeader(to, '>', int64(len(r.parts)))
			break
		}
		to = appendHeader(to, '*', int64(len(r.parts)))
	case pairsReply:
		if resp3 {
			to = appendHeader(to, '%', int64(len(r.parts)/2))
			break
		}
		fallthrough
	default:
		to = appendHeader(to, '*', int64(len(r.parts)))
	}
	for _, part := range r.parts {
		to = part.append(to, resp3)
	}
	return to
}

func appendCRLF(b []byte) []byte { return append(b, "\r\n"...) }

func appendHeader(to []byte, kind byte, n int64) []byte {
	return appendCRLF(strconv.AppendInt(append(to, kind), n, 10))
}
