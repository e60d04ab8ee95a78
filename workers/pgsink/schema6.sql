
-- Schema version 6 adds what reports need, groups and labels. These statements also migrate the tables of version 5.

ALTER TABLE ballast.position
    ADD COLUMN codes_after bigint; -- null, except while a migration completes the entries after this one

ALTER TABLE ballast.entries
    ADD COLUMN inherited_code bigint,  -- of its hold or charge, if it has none itself. Go by coalesce(inherited_code, code)
    ADD COLUMN other_debt     numeric, -- what a new grant has paid of debt that no charge made; null: nothing
    ADD COLUMN group_place    text;    -- first, middle or last; null: its operation was in no group

-- The present name of each code that has one. Names are no entries, so they may be a minute behind the position.
CREATE TABLE ballast.codes (
    ledger text   COLLATE "C" NOT NULL REFERENCES ballast.ledgers,
    code   bigint NOT NULL,
    name   text   NOT NULL,
    PRIMARY KEY (ledger, code)
);

-- Labels are read from the cluster, so they may be newer than the position. The default of labels_sequence is only for the rows of
-- an older sink, which has not read their labels.
ALTER TABLE ballast.accounts
    ADD COLUMN labels          jsonb  NOT NULL DEFAULT '{}', -- an object of texts
    ADD COLUMN labels_sequence bigint DEFAULT 0;             -- null, except while the sink has to read the labels again
ALTER TABLE ballast.accounts ALTER COLUMN labels_sequence DROP DEFAULT;
CREATE INDEX accounts_labels_ahead ON ballast.accounts (id) WHERE labels_sequence IS NOT NULL;
