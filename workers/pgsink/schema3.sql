
-- Schema version 3 adds grants, allowances and budgets. These statements also migrate the tables of version 2.

ALTER TABLE ballast.position
    ADD COLUMN reread_after bigint; -- null, except while a migration reads the entries after this one again

ALTER TABLE ballast.accounts
    ADD COLUMN parent     text COLLATE "C", -- null: none. An account with a parent has no money: posted and held are 0
    ADD COLUMN debt_limit numeric;          -- null: none

ALTER TABLE ballast.holds
    ADD COLUMN spender text COLLATE "C"; -- the account with a parent that made it; account is then its root

ALTER TABLE ballast.entries
    ADD COLUMN due_time    timestamptz, -- expiries and renewals count from here. Go by coalesce(due_time, log_time)
    ADD COLUMN due_time_ns bigint,
    ADD COLUMN spenders    text[];      -- the account with a parent that spent, then its ancestors without the root

-- Every grant that there ever was. Its id may come again once the cluster has forgotten it.
CREATE TABLE ballast.grants (
    created_sequence bigint      PRIMARY KEY,
    id               text        COLLATE "C" NOT NULL,
    account          text        COLLATE "C" NOT NULL REFERENCES ballast.accounts,
    origin           text        NOT NULL CHECK (origin IN ('caller', 'allowance', 'rollover', 'top_up')),
    priority         integer     NOT NULL, -- lower numbers are spent first
    free             boolean     NOT NULL,
    amount           numeric     NOT NULL, -- the sum of the next six
    remaining        numeric     NOT NULL, -- can be spent, until expires
    held             numeric     NOT NULL,
    expired          numeric     NOT NULL,
    revoked          numeric     NOT NULL,
    carried          numeric     NOT NULL, -- into a rollover
    spent            numeric     GENERATED ALWAYS AS (amount - remaining - held - expired - revoked - carried) STORED,
    created          timestamptz NOT NULL,
    expires          timestamptz,          -- null: never. A revocation sets it
    last_sequence    bigint      NOT NULL
);
CREATE INDEX grants_account ON ballast.grants (account, created_sequence);

-- The share of each grant in an entry. The rest of the entry's amount is plain balance.
CREATE TABLE ballast.grant_parts (
    sequence       bigint  NOT NULL, -- of the entry
    part           integer NOT NULL, -- from 1
    grant_sequence bigint  NOT NULL, -- created_sequence of the grant
    effect         text    NOT NULL CHECK (effect IN ('spent', 'held', 'released', 'refunded', 'carried')),
    amount         numeric NOT NULL,
    PRIMARY KEY (sequence, part)
);
CREATE INDEX grant_parts_grant ON ballast.grant_parts (grant_sequence);

-- The newest terms of each account's allowance. What it has granted is in grants.
CREATE TABLE ballast.allowances (
    account       text    COLLATE "C" PRIMARY KEY REFERENCES ballast.accounts,
    off           boolean NOT NULL, -- switched off, or the account is closed. The end of the last period does not set it
    amount        numeric NOT NULL,
    every         text    NOT NULL, -- day, week, month, year, or a length such as 30d
    starts        text,             -- the first period, by the clocks of the time zone
    timezone      text    NOT NULL,
    rollover      numeric NOT NULL,
    times         bigint,           -- number of periods; null: no limit
    priority      integer NOT NULL,
    free          boolean NOT NULL,
    last_sequence bigint  NOT NULL
);

-- Caps by the calendar, as they are at the position. Rolling caps are in the details of entries.
CREATE TABLE ballast.calendar_caps (
    account       text    COLLATE "C" NOT NULL REFERENCES ballast.accounts,
    period        text    NOT NULL, -- day, week, month, year or total
    amount        numeric NOT NULL, -- the most in one window
    starts        text,             -- one of the windows, by the clocks of the time zone; null: as the calendar's
    timezone      text    NOT NULL,
    alert_percent integer,          -- null: no alert
    PRIMARY KEY (account, period)
);
