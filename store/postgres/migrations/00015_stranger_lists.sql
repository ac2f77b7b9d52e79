-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name.
ALTER TABLE meeting
    ADD COLUMN card   text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN pool   text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN linger smallint NOT NULL DEFAULT 0;
