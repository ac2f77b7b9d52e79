-- Queries lock these tables in this order. The timeout bounds how long running nodes queue behind the migration.
SET LOCAL lock_timeout = 1500;

ALTER TABLE history_bucket
    ADD COLUMN checksums     bytea,  -- archive.Checksums
    ADD COLUMN checksums_key text,   -- their object; nodes that predate the columns change only key
    ADD COLUMN failed        bigint; -- the revision at which a rewrite failed; NULL = it may be tried

ALTER TABLE history_state
    ADD COLUMN renewed     bigint NOT NULL DEFAULT 0, -- the last time that this database gave to the archive's owner record
    ADD COLUMN origin      text,        -- the identity of the database that wrote the catalog; '' = another one
    ADD COLUMN dumped      timestamptz, -- opened, if the tables were restored before this migration
    ADD COLUMN dropped_day bigint NOT NULL DEFAULT 0; -- days up to this one get no new partition

ALTER TABLE history_garbage ADD COLUMN failed bigint;

CREATE INDEX ON history_bucket (failed) WHERE failed IS NOT NULL;

-- Packing deletes fresh rows, because TRUNCATE also hides them from a dump that has already begun.
-- Vacuum must not shrink the tables that are emptied regularly: its lock cancels a dump on a standby.
ALTER TABLE history_fresh_1 SET (autovacuum_enabled = true, vacuum_truncate = false, autovacuum_vacuum_cost_delay = 0,
    autovacuum_vacuum_insert_threshold = -1, autovacuum_analyze_threshold = 2147483647);
ALTER TABLE history_fresh_2 SET (autovacuum_enabled = true, vacuum_truncate = false, autovacuum_vacuum_cost_delay = 0,
    autovacuum_vacuum_insert_threshold = -1, autovacuum_analyze_threshold = 2147483647);
ALTER TABLE history_packing SET (vacuum_truncate = false);
ALTER TABLE history_pack_other SET (vacuum_truncate = false);
ALTER TABLE history_deletion SET (vacuum_truncate = false);
ALTER TABLE history_upload SET (vacuum_truncate = false);
ALTER TABLE history_garbage SET (vacuum_truncate = false);
