-- +goose Up
-- Oldest release: 0.11

-- The changes are described in the SQLite migration of the same name.
ALTER TABLE webhook
    ADD COLUMN secrets text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN heir bigint NOT NULL DEFAULT 0,
    ADD COLUMN heir_after bigint NOT NULL DEFAULT 0;
