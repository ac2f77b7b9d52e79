-- +goose Up

-- See store.Home. It has no index, since only nodes on PostgreSQL search by it.
ALTER TABLE told ADD COLUMN home INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE told DROP COLUMN home;
