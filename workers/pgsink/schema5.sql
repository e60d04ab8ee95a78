
-- In schema version 5, a change of plan can add to a grant's amount and price. This statement also migrates the tables of version 4.

ALTER TABLE ballast.position
    ADD COLUMN additions_after bigint; -- null, except while a migration reads what the entries after this one add to grants
