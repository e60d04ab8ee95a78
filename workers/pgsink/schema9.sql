
-- Schema version 9 has write-offs and unpaid debt in the details of entries. This statement also migrates the tables of version 8.

ALTER TABLE ballast.position
    ADD COLUMN details_after bigint; -- null, except while a migration completes the details after this entry
