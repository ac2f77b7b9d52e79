-- +goose Up
-- Oldest release: 0.9

-- The columns are described in the SQLite migration of the same name.
ALTER TABLE sos ADD COLUMN device text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN requested bigint NOT NULL DEFAULT 0;
