-- +goose Up

-- See store.Home. Nodes that predate the column leave it unchanged, so it is only a hint.
ALTER TABLE told ADD COLUMN home bigint NOT NULL DEFAULT 0;
CREATE INDEX told_home ON told (home, "user") WHERE near = 1;
