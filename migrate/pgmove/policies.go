package pgmove

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file brings the optional view topups: the cards that may be charged. Only a chargeback can
// pause a policy, so the policy of a customer whom PostgreSQL has paused is switched off.

// policy has the terms that the view states.
type policy struct {
	threshold, amount, target int64
	payment                   string
}

// policiesInSink selects the newest terms of each policy, and whether the policy is still on. No
// call lists them, and the feed may have lost an old one.
const policiesInSink = `SELECT account, (p->>'threshold')::bigint, coalesce((p->>'amount')::bigint, 0),
		coalesce((p->>'target')::bigint, 0), coalesce(p->>'payment_reference', ''), p::text, is_newest
	FROM (SELECT DISTINCT ON (1) * FROM (
		SELECT credit_account AS account, details->'top_up_policy' AS p, sequence,
			sequence = max(sequence) OVER (PARTITION BY credit_account) AS is_newest
		FROM %[1]s.entries WHERE ledger = $1 AND kind = 'top_up_policy_set'
	) every WHERE p ? 'threshold' AND NOT p ? 'off' ORDER BY 1, sequence DESC) terms
	JOIN %[1]s.accounts a ON a.id = account WHERE NOT a.closed`

// pausedInSink selects the accounts whose top-ups are paused.
const pausedInSink = `SELECT DISTINCT debit_account AS account FROM %[1]s.entries e WHERE ledger = $1 AND details ? 'pauses_top_ups'
	AND NOT EXISTS (SELECT FROM %[1]s.entries later WHERE later.kind = 'top_up_policy_set' AND later.credit_account = e.debit_account
		AND later.sequence > e.sequence
		AND (later.details->'top_up_policy' ? 'resume' OR later.details->'top_up_policy' ? 'off' AND e.kind <> 'chargeback'))`

// findPolicies notes the ledger's policies. The sink must be up to date.
func (k *copier) findPolicies(ctx context.Context) error {
	policies := map[string]policy{}
	k.lastTerms = map[string][]byte{}
	var account, anyOn, terms string
	var p policy
	var isOn bool
	rows, _ := k.conn.Query(ctx, k.inSink(policiesInSink), k.ledger) // rows has the error
	_, err := pgx.ForEachRow(rows, []any{&account, &p.threshold, &p.amount, &p.target, &p.payment, &terms, &isOn}, func() error {
		if k.lastTerms[account] = []byte(terms); isOn {
			policies[account], anyOn = p, account
		}
		return nil
	})
	if err != nil {
		return err
	}
	exists, err := k.hasView(ctx, "topups")
	if exists {
		k.policies = policies
		return k.warnOfPauses(ctx)
	}
	if err == nil && len(policies) > 0 {
		return fmt.Errorf("PostgreSQL still serves, because the ledger has %s, as for account %q, and could charge a card after a "+
			"dispute in PostgreSQL. Add the view ballast_move.topups of %s#if-customers-have-auto-recharge",
			render.Count(len(policies), "top-up policy", "top-up policies"), anyOn, guide)
	}
	return err
}

// warnOfPauses lists the accounts of the view whose cards the ledger will not charge. Only staff
// may end a pause.
func (k *copier) warnOfPauses(ctx context.Context) error {
	var account string
	const query = pausedInSink + " AND debit_account IN (SELECT account::text FROM ballast_move.topups) ORDER BY 1"
	rows, _ := k.conn.Query(ctx, k.inSink(query), k.ledger) // rows has the error
	_, err := pgx.ForEachRow(rows, []any{&account}, func() error {
		k.warn("account %q stays paused in Ballast. To charge its card again: ballast topup policy %[1]s --resume", account)
		return nil
	})
	return err
}

// readPolicies returns the operations that make the ledger's policies equal to the view.
func (k *copier) readPolicies(ctx context.Context) (ops []*ballastv1.Operation, _ error) {
	listed := make(map[string]policy, len(k.policies))
	const query = `account::text, threshold::text, coalesce(amount, 0)::text, coalesce(target, 0)::text, payment::text
		FROM ballast_move.topups`
	err := k.eachRow(ctx, "topups", query, func(cells [][]byte) error {
		account := string(cells[0])
		if _, twice := listed[account]; twice {
			return errors.New("this account has several rows, expected one")
		}
		p, err := k.parsePolicy(cells)
		if err != nil {
			return err
		}
		listed[account] = p
		if ours, isOn := k.policies[account]; ours != p {
			way := client.WithReplace()
			if isOn {
				way = client.WithMerge()
			}
			if isOn && p.payment == "" { // a merge would keep the old card
				way = client.WithRemove("payment_reference")
			}
			terms := client.TopUpPolicy{Threshold: p.threshold, Amount: p.amount, Target: p.target, Payment: p.payment}
			op := client.NewSetTopUpPolicy(account, terms, way)
			if last := k.lastTerms[account]; !isOn && last != nil {
				err = restoreTerms(op.GetSetTopUpPolicy(), last)
			}
			ops = append(ops, op)
		}
		return err
	})
	for account := range k.policies {
		if _, stays := listed[account]; !stays {
			ops = append(ops, client.NewRemoveTopUpPolicy(account))
		}
	}
	k.policies = listed
	return ops, err
}

// restoreTerms adds the terms that the view cannot state, which a policy loses when it is switched
// off. It must not copy a field that ends a pause or a decline.
func restoreTerms(p *ballastv1.SetTopUpPolicy, lastTerms []byte) error {
	last := &ballastv1.SetTopUpPolicy{}
	if err := protojson.Unmarshal(lastTerms, last); err != nil {
		return fmt.Errorf("cannot read the policy's last terms in the sink's tables: %w", err)
	}
	if last.GetPrice() > 0 && last.GetAmount() != p.GetAmount() {
		return errors.New("the last policy had a price for another amount. Set the new terms with ballast topup policy --replace")
	}
	p.CountCap, p.SumCap = last.GetCountCap(), last.GetSumCap()
	p.BackOff, p.KeyLifetime = last.GetBackOff(), last.GetKeyLifetime()
	p.SourceAccount, p.ExpiresIn = last.GetSourceAccount(), last.GetExpiresIn()
	p.RoundTo, p.IgnoreHolds = last.GetRoundTo(), last.GetIgnoreHolds()
	p.Price, p.Currency = last.Price, last.Currency
	return nil
}

func (k *copier) parsePolicy(cells [][]byte) (policy, error) {
	threshold, thresholdErr := k.parse("threshold", cells[1])
	amount, amountErr := k.parse("amount", cells[2])
	target, targetErr := k.parse("target", cells[3])
	err := errors.Join(thresholdErr, amountErr, targetErr)
	if err == nil && (threshold <= 0 || min(amount, target) != 0 || max(amount, target) == 0) {
		err = errors.New("expected a threshold above 0, and either an amount or a target above 0")
	}
	return policy{threshold, amount, target, string(cells[4])}, err
}

func (k *copier) sendPolicies(ctx context.Context, ops []*ballastv1.Operation) error {
	results, err := k.client.Submit(ctx, ops...)
	if err != nil {
		return fmt.Errorf("cannot bring the policies of ballast_move.topups from %q to %q: %w",
			ops[0].GetSetTopUpPolicy().GetAccount(), ops[len(ops)-1].GetSetTopUpPolicy().GetAccount(), err)
	}
	for i, r := range results {
		if !opinfo.Applied(r) {
			k.refuse("the top-up policy of account %q: %s", ops[i].GetSetTopUpPolicy().GetAccount(), opinfo.CodeInWords(r.GetCode()))
		}
	}
	return nil
}
