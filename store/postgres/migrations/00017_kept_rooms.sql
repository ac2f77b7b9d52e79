-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name.
ALTER TABLE room ADD COLUMN keep bigint NOT NULL DEFAULT 0, ADD COLUMN kind text COLLATE "C" NOT NULL DEFAULT '';
