-- +goose Up
-- Oldest release: 0.9

-- The columns and the index are described in the SQLite migration of the same name.
ALTER TABLE tracker ADD COLUMN home bigint NOT NULL DEFAULT 0, ADD COLUMN session bigint NOT NULL DEFAULT 0;
CREATE INDEX tracker_home ON tracker (home, ("user" % 1024 * 633 % 1024), "user");
