
-- Schema version 4 adds callers and prices. These statements also migrate the tables of version 3.

ALTER TABLE ballast.position
    ADD COLUMN callers_after bigint; -- null, except while a migration reads the callers of the entries after this one

ALTER TABLE ballast.entries
    ADD COLUMN caller text COLLATE "C"; -- such as token:shop, console:anna or system; null: older than cluster version 4

ALTER TABLE ballast.grants
    ADD COLUMN price    numeric, -- what the customer paid for all of it; null: it has no price
    ADD COLUMN currency text,    -- of price and deferred; null: the ledger's asset
    ADD COLUMN deferred numeric; -- what is neither earned nor lost yet; null: remaining + held, or nothing if it is free

-- A chargeback adds to the grant's revoked, and its reversal restores that.
ALTER TABLE ballast.grant_parts
    ADD COLUMN deferred_change numeric, -- in the grant's currency; null: the grant has no deferred
    DROP CONSTRAINT grant_parts_effect_check,
    ADD CONSTRAINT grant_parts_effect_check
        CHECK (effect IN ('spent', 'held', 'released', 'refunded', 'carried', 'charged_back', 'restored')) NOT VALID;

ALTER TABLE ballast.allowances
    ADD COLUMN price    numeric, -- of each period; null: none
    ADD COLUMN currency text;    -- null: the ledger's asset

ALTER TABLE ballast.accounts
    ADD COLUMN restricted numeric; -- what is left of credit for certain codes; it is in posted, but not available. null: none

-- Until a grant starts, its credit is in waiting, and not in amount.
ALTER TABLE ballast.grants
    ADD COLUMN only_codes text[],      -- it pays only for these codes, by the names that they had then; null: for all
    ADD COLUMN allowance  text,        -- the name of the allowance that made it
    ADD COLUMN starts     timestamptz, -- null: when it was created
    ADD COLUMN waiting    numeric;     -- null: it was not scheduled

ALTER TABLE ballast.allowances
    ADD COLUMN name       text COLLATE "C" NOT NULL DEFAULT '', -- '': the one without a name
    ADD COLUMN only_codes text[],                               -- as in grants
    ADD COLUMN alerts     integer[],                            -- in percent; null: none
    DROP CONSTRAINT allowances_pkey,
    ADD PRIMARY KEY (account, name);

ALTER TABLE ballast.calendar_caps
    ADD COLUMN alerts integer[]; -- all shares with an alert, in percent; null: none
UPDATE ballast.calendar_caps SET alerts = ARRAY[alert_percent] WHERE alert_percent IS NOT NULL;

-- Caps by the calendar that count only certain codes. Their other columns are those of calendar_caps.
CREATE TABLE ballast.code_caps (
    account       text     COLLATE "C" NOT NULL REFERENCES ballast.accounts,
    codes         bigint[] NOT NULL, -- in rising order
    period        text     NOT NULL,
    amount        numeric  NOT NULL,
    starts        text,
    timezone      text     NOT NULL,
    alert_percent integer,
    alerts        integer[],
    PRIMARY KEY (account, codes, period)
);
