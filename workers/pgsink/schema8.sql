
-- Schema version 8 adds suspensions. These statements also migrate the tables of version 7.

ALTER TABLE ballast.position
    ADD COLUMN suspensions_after bigint; -- null, except while a migration completes the suspensions after this entry

ALTER TABLE ballast.accounts
    ADD COLUMN suspended boolean NOT NULL DEFAULT false; -- frozen, but only for new work
