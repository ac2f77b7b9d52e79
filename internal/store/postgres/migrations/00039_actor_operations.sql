-- +goose Up
-- Oldest release: 0.10

-- The changes are described in the SQLite migration of the same name.
CREATE TABLE durable_removal (
    kind   text COLLATE "C" NOT NULL,
    slot   bigint NOT NULL,
    tenure bigint NOT NULL,
    PRIMARY KEY (kind, slot)
);

ALTER TABLE room_erased ADD COLUMN noticed bigint NOT NULL DEFAULT 0;
ALTER TABLE durable_user ADD COLUMN noticed bigint NOT NULL DEFAULT 0;
CREATE INDEX durable_due_wake ON durable_due (wake, actor) WHERE wake <> 0;
