-- +goose Up
-- Oldest release: 0.11

-- The friends with whom a user shares less than the default are found without reading the others.
CREATE INDEX friendship_restricted ON friendship (user, friend) WHERE mode <> 0 OR until <> 0;

-- +goose Down
DROP INDEX friendship_restricted;
