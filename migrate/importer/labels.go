package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Each label is set by an operation of its own, whose id is made of the key and the account. So an
// import sets a label once, and repeating an old file does not bring an erased value back. Values
// are only in the spool: no id, message or report has one.

// LabelSummary compares the file's labels with those of the accounts.
type LabelSummary struct {
	// Missing counts the labels that the accounts lack, Same those that they have, and Different
	// those for which they have another value.
	Missing   int `json:"missing"`
	Same      int `json:"same"`
	Different int `json:"different"`
}

// LabelReport says what happened to the labels that were sent.
type LabelReport struct {
	Set int `json:"set"`
	// Erased labels were set by an earlier import and removed since, so they were not set again.
	Erased  int `json:"erased"`
	Refused int `json:"refused"`
	// RefusedRows are the first 1,000 refusals.
	RefusedRows []BadRow `json:"refused_rows,omitempty"`
}

func (m Mapping) readsLabels() bool { return len(m.Label) > 0 || m.Labels != "" }

// labelRule splits an element of Mapping.Label.
func labelRule(rule string) (key, column string) {
	if key, column, named := strings.Cut(rule, "="); named {
		return key, column
	}
	return rule, rule
}

// labelColumns returns the names of the columns with labels: those of Label, and then Labels.
func (m Mapping) labelColumns() (names []string) {
	for _, rule := range m.Label {
		_, column := labelRule(rule)
		names = append(names, column)
	}
	if m.Labels != "" {
		names = append(names, m.Labels)
	}
	return names
}

func (o Options) checkLabelFlags() error {
	if !o.readsLabels() && (o.LabelsOnly || o.OverwriteLabels) {
		return &UsageError{Problem: "--labels-only and --overwrite-labels need --label or --labels, which name the columns of the labels"}
	}
	seen := map[string]bool{}
	for _, rule := range o.Label {
		key, column := labelRule(rule)
		err := limits.CheckLabelKey(key)
		if err == nil && (column == "" || seen[key]) {
			err = errors.New("each key needs exactly one column")
		}
		seen[key] = true
		if err != nil {
			return &UsageError{Problem: fmt.Sprintf("--label %s: %v. Write it as KEY=COLUMN, such as name=Customer", rule, err)}
		}
	}
	return nil
}

// labelsFor returns the labels that a row gives its account. Exports have many rows of 0 that name
// no customer, so their labels are ignored.
func (r *reading) labelsFor(account string, line table.Row) (map[string]string, error) {
	if len(r.labels) == 0 || account == "" && !r.LabelsOnly {
		return nil, nil
	}
	labels, err := r.parseLabels(line)
	switch {
	case err != nil || len(labels) == 0:
		return nil, err
	case account == "":
		return nil, errors.New("it has no account")
	case accountProblem(account) != "":
		return nil, fmt.Errorf("account %.80q: %s", account, accountProblem(account))
	}
	return labels, nil
}

// parseLabels returns the labels of a row. An empty cell gives none.
func (r *reading) parseLabels(line table.Row) (map[string]string, error) {
	if err := r.table.CheckCells(line, r.labels...); err != nil {
		return nil, err
	}
	labels := map[string]string{}
	if r.Labels != "" {
		object := r.table.Text(optionalCell(line.Cells, r.labels[len(r.Label)]))
		if object != "" && !decodeLabels(object, labels) {
			return nil, fmt.Errorf(`column %q must have a JSON object of texts, such as {"plan":"pro"}`, r.Labels)
		}
	}
	for i, rule := range r.Label {
		key, column := labelRule(rule)
		text := cmp.Or(r.table.Date(line, r.labels[i]), optionalCell(line.Cells, r.labels[i]))
		switch value := r.name(oneLine.Replace(text)); {
		case cells.ErrorValue(value):
			return nil, fmt.Errorf("column %q: %s", column, errorValueProblem)
		case cells.Shortened(value):
			return nil, fmt.Errorf("column %q: %s", column, textProblem(value, limits.LabelValue))
		case value != "":
			labels[key] = value
		}
	}
	maps.DeleteFunc(labels, func(_, value string) bool { return value == "" })
	return labels, limits.CheckLabels(labels)
}

// decodeLabels adds the labels of a JSON object, and reports whether the text is one. It returns no
// error, because that could quote a value.
func decodeLabels(object string, labels map[string]string) bool {
	return json.Unmarshal([]byte(object), &labels) == nil
}

// addLabels stores each label of a row as a row of its own, with its key as id and its value as
// reference.
func (p *plan) addLabels(next *row, labels map[string]string) (err error) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if p.labels == nil {
			if p.labels, err = newSpool(); err != nil {
				return err
			}
		}
		label := &row{line: next.line, account: next.account, id: key, reference: labels[key], eventTime: next.eventTime}
		if err := p.labels.add(label); err != nil {
			return err
		}
	}
	return nil
}

// eachLabel calls do with each label to give, and with its account as it is now, or nil. If several
// rows have the same label, the newest counts, or else the row that is sent last.
func (r *run) eachLabel(ctx context.Context, do func(*row, *ballastv1.Account) error) error {
	superseded, err := r.supersededLabels()
	if err != nil {
		return err
	}
	var batch []row
	flush := func() error {
		found, err := r.accountsOf(ctx, batch)
		for i := 0; err == nil && i < len(batch); i++ {
			err = do(&batch[i], found[batch[i].account])
		}
		batch = batch[:0]
		return err
	}
	err = r.plan.eachStoredLabel(func(place int, label *row) error {
		if !superseded.has(place) {
			batch = append(batch, *label)
		}
		if len(batch) < accountsPerCall {
			return nil
		}
		return flush()
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return flush()
}

// eachStoredLabel passes on the labels of good rows, in the order in which rows are sent.
func (p *plan) eachStoredLabel(do func(place int, label *row) error) error {
	place := 0
	return p.labels.each(p.newestFirst, func(label *row) error {
		place++
		if p.badLines.has(label.line) {
			return nil
		}
		return do(place, label)
	})
}

// supersededLabels returns the places of the labels that a newer row has too.
func (r *run) supersededLabels() (superseded lines, _ error) {
	// The last bits of each hash give way to the row's time, so equal labels are sorted by time.
	const timeBits = 34
	all := newKeys(r.seed)
	defer all.close()
	err := r.plan.eachStoredLabel(func(place int, label *row) error {
		hash := hashOf(r.seed, idKey(label))
		hash[1] = hash[1]<<timeBits | uint64(max(label.eventTime, 0)/int64(time.Second))
		return all.put(key{hash, place})
	})
	if err != nil {
		return nil, err
	}
	var previous key
	for next, err := range all.sorted() {
		if err != nil {
			return nil, err
		}
		next.hash[1] >>= timeBits
		if next.hash == previous.hash {
			superseded.add(previous.line)
		}
		previous = next
	}
	return superseded, nil
}

func (r *run) accountsOf(ctx context.Context, rows []row) (map[string]*ballastv1.Account, error) {
	ids, byID := make([]string, len(rows)), map[string]*ballastv1.Account{}
	for i := range rows {
		ids[i] = rows[i].account
	}
	err := r.retry(ctx, func(ctx context.Context) error {
		found, _, err := r.store.Accounts(ctx, slices.Compact(slices.Sorted(slices.Values(ids))))
		for _, a := range found {
			byID[a.GetId()] = a
		}
		return err
	})
	return byID, err
}

// checkLabels compares the file's labels with those of the accounts. A row that moves nothing is
// bad if it has labels for an account that cannot be used.
func (r *run) checkLabels(ctx context.Context) error {
	p, counts := r.plan, &LabelSummary{}
	if r.readsLabels() {
		p.summary.Labels = counts
	}
	if p.labels == nil {
		return nil
	}
	var different tally
	err := r.eachLabel(ctx, func(label *row, a *ballastv1.Account) error {
		switch value, has := a.GetLabels()[label.id]; {
		case p.badLines.has(label.line):
		case a == nil && !r.CreateAccounts:
			p.missing++
			p.reject(label.line, fmt.Sprintf("account %q does not exist", label.account))
		case a != nil && a.GetLedger() != r.Ledger:
			p.reject(label.line, fmt.Sprintf("account %q belongs to ledger %q, not %q", label.account, a.GetLedger(), r.Ledger))
		case !has:
			counts.Missing++
		case value == label.reference, !r.OverwriteLabels && !r.Raw && cells.WithoutApostrophe(value) == label.reference:
			counts.Same++
		default:
			different.add(label, label.id)
		}
		return nil
	})
	counts.Different = different.rows
	if different.rows > 0 && !r.OverwriteLabels {
		p.summary.warn("the accounts keep their own values for %s, such as %s on line %d. --overwrite-labels takes the file's values",
			render.Count(different.rows, "label", "labels"), different.text, different.line)
	}
	slices.SortStableFunc(p.bad, func(a, b BadRow) int { return a.Line - b.Line })
	return err
}

// reject counts a line as bad that has no row in the spool.
func (p *plan) reject(line int, reason string) {
	p.badLines.add(line)
	p.badCount++
	p.addProblem(line, reason)
}

// setLabels sends the labels that the accounts lack, and with OverwriteLabels those that differ.
func (r *run) setLabels(ctx context.Context) error {
	if r.plan.labels == nil {
		return nil
	}
	var batch []row
	err := r.eachLabel(ctx, func(label *row, a *ballastv1.Account) error {
		if value, has := a.GetLabels()[label.id]; value == label.reference || has && !r.OverwriteLabels {
			return nil
		}
		next := *label
		next.units = int64(a.GetVersion())
		batch = append(batch, next)
		if len(batch) < accountsPerCall {
			return nil
		}
		full := batch
		batch = nil
		return r.sendLabels(ctx, full)
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return r.sendLabels(ctx, batch)
}

// sendLabels sets labels. Each has the version of its account as units.
func (r *run) sendLabels(ctx context.Context, batch []row) error {
	ops := make([]*ballastv1.Operation, len(batch))
	for i, label := range batch {
		id := opid.ImportLabel + label.id
		if r.OverwriteLabels { // the label may be set once for each version of its account
			id += fmt.Sprint("@", label.units)
		}
		ops[i] = client.NewSetLabels(label.account, map[string]string{label.id: label.reference}, nil,
			client.ID(shortID(id+":"+label.account, opid.ImportLabel)))
		ops[i].Attempt, ops[i].IssuedAt = r.Attempt, r.issuedAt
	}
	var results []*ballastv1.Result
	var err error
	if r.DryRun {
		results, err = r.previewLabels(ctx, batch, ops)
	} else {
		results, _, err = r.submit(ctx, ops)
	}
	if err != nil {
		return err
	}
	report := &r.report.Labels
	for i, result := range results {
		switch label := &batch[i]; {
		case !opinfo.Applied(result):
			r.report.transient = true
			report.Refused++
			if len(report.RefusedRows) < maxListed {
				report.RefusedRows = append(report.RefusedRows, BadRow{
					Line: label.line, Reason: fmt.Sprintf("the label %s of account %q was refused: %s", label.id, label.account, reason(result)),
				})
			}
		case result.GetReplayed() && result.GetSequence() <= r.newest:
			report.Erased++
		default:
			report.Set++
		}
	}
	return nil
}

// previewLabels returns the answers that labels would get after the labels before them.
func (r *run) previewLabels(ctx context.Context, batch []row, ops []*ballastv1.Operation) ([]*ballastv1.Result, error) {
	accounts, err := r.accountsOf(ctx, batch)
	if err != nil {
		return nil, err
	}
	results, err := r.preview(ctx, batch, ops, func(i int) bool { return accounts[batch[i].account] != nil })
	for i, result := range results {
		account, labels := batch[i].account, accounts[batch[i].account].GetLabels()
		if _, has := labels[batch[i].id]; has || !opinfo.Applied(result) || result.GetReplayed() {
			continue
		}
		if r.newLabels[account]++; len(labels)+r.newLabels[account] > limits.Labels {
			result.Code = ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LABELS
		}
	}
	return results, err
}
