-- +goose Up
-- Oldest release: 0.10

-- What remains of an operator's removals: a copy without a row cannot create one unless its tenure
-- is greater. A slot is 16 bits of a key's hash, or -1 for all keys, so no key is kept, and a
-- kind has a bounded number of rows. Release 0.10 does not read the table.
CREATE TABLE durable_removal (
    kind   TEXT NOT NULL,
    slot   INTEGER NOT NULL,
    tenure INTEGER NOT NULL,
    PRIMARY KEY (kind, slot)
) STRICT, WITHOUT ROWID;

-- Claims keep moving due, so only wake shows for how long a deadline has been waiting.
CREATE INDEX durable_due_wake ON durable_due (wake) WHERE wake <> 0;

-- When a node first found the erasure waiting; 0 = not yet. No erasure sets it, so those of
-- release 0.10 and of kith restore are covered too.
ALTER TABLE durable_user ADD COLUMN noticed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE room_erased ADD COLUMN noticed INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE room_erased DROP COLUMN noticed;
ALTER TABLE durable_user DROP COLUMN noticed;
DROP INDEX durable_due_wake;
DROP TABLE durable_removal;
