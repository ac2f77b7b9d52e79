-- +goose Up
-- Oldest release: 0.6

-- An opt-in with a pool has a negative until, which release 0.5 reads as no opt-in.
ALTER TABLE meeting ADD COLUMN card TEXT NOT NULL DEFAULT '';
ALTER TABLE meeting ADD COLUMN pool TEXT NOT NULL DEFAULT '';
ALTER TABLE meeting ADD COLUMN linger INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE meeting DROP COLUMN linger;
ALTER TABLE meeting DROP COLUMN pool;
ALTER TABLE meeting DROP COLUMN card;
