
-- Schema version 7 adds what charges could not book. These statements also migrate the tables of version 6.

ALTER TABLE ballast.position
    ADD COLUMN charges_after bigint; -- null, except while a migration completes the charges after this entry

ALTER TABLE ballast.entries
    ADD COLUMN uncharged numeric; -- the part of a charge's cost that was not booked; null: this is not a charge's first entry
