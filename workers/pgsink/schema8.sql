
-- Schema version 8 adds suspensions, and the prices of top-ups. These statements also migrate the tables of version 7.

ALTER TABLE ballast.position
    ADD COLUMN suspensions_after bigint; -- null, except while a migration completes the suspensions after this entry

ALTER TABLE ballast.accounts
    ADD COLUMN suspended boolean NOT NULL DEFAULT false; -- frozen, but only for new work

ALTER TABLE ballast.top_ups
    ADD COLUMN price    numeric, -- what the card is charged instead of amount; null: it has no price
    ADD COLUMN currency text;    -- of price; null: the ledger's asset
