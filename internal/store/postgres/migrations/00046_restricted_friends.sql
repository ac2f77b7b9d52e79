-- +goose Up
-- Oldest release: 0.11

-- The index is described in the SQLite migration of the same name.
CREATE INDEX friendship_restricted ON friendship ("user", friend) WHERE mode <> 0 OR until <> 0;
