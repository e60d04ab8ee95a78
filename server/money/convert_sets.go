package money

import (
	"strconv"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// This file converts sets of codes and of alert levels, in both directions.

// codeSetOf converts the codes of a field "only", whose names resolveCodes has replaced.
func codeSetOf(texts []string) (format.CodeSet, error) {
	if err := limits.CheckOnly(texts); err != nil {
		return format.CodeSet{}, &format.FieldError{Field: "only", Problem: err.Error()}
	}
	codes := make([]uint32, len(texts))
	for i, text := range texts {
		if codes[i], _, _ = limits.ParseCode(text); codes[i] == 0 {
			return format.CodeSet{}, &format.FieldError{Field: "only", Problem: "want the number of the code " + text}
		}
	}
	return format.NewCodeSet(codes...), nil
}

// codeTexts returns the numbers of a set's codes.
func codeTexts(set *format.CodeSet) (texts []string) {
	for _, code := range set.List() {
		texts = append(texts, strconv.FormatUint(uint64(code), 10))
	}
	return texts
}

// nameCodes replaces the results of codeTexts by the names that they have in a ledger. It locks the
// state.
func (m *Service) nameCodes(ledger string, texts []string) {
	nameCodesBy(func(code uint32) string { return m.cfg.Store.CodeName(ledger, code) }, texts)
}

func nameCodesBy(nameOf func(code uint32) string, texts []string) {
	for i, text := range texts {
		code, _, _ := limits.ParseCode(text)
		if name := nameOf(code); name != "" {
			texts[i] = name
		}
	}
}

func alertsOf(levels []uint32) (format.Alerts, error) {
	if err := limits.CheckAlerts(levels); err != nil {
		return format.Alerts{}, &format.FieldError{Field: "alerts", Problem: err.Error()}
	}
	narrowed := make([]uint8, len(levels))
	for i, level := range levels {
		narrowed[i] = narrow(level)
	}
	return format.NewAlerts(narrowed...), nil
}

func alertLevels(alerts *format.Alerts) (levels []uint32) {
	for _, level := range alerts.List() {
		levels = append(levels, uint32(level))
	}
	return levels
}
