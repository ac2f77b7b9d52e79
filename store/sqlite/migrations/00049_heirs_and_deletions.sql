-- +goose Up
-- Oldest release: 0.11

-- secrets has the digests of an endpoint's secrets, separated by spaces. heir is the id of the
-- endpoint that has replaced it, or 0. The heir has its own copies of the events after heir_after.
ALTER TABLE webhook ADD COLUMN secrets TEXT NOT NULL DEFAULT '';
ALTER TABLE webhook ADD COLUMN heir INTEGER NOT NULL DEFAULT 0;
ALTER TABLE webhook ADD COLUMN heir_after INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE webhook DROP COLUMN heir_after;
ALTER TABLE webhook DROP COLUMN heir;
ALTER TABLE webhook DROP COLUMN secrets;
