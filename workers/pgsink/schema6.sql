
-- Schema version 6 adds what reports need, and groups. These statements also migrate the tables of version 5.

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
