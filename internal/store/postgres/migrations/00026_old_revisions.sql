-- +goose Up
-- Oldest release: 0.7

-- Release 0.6 does not compare releases when it joins a cluster, so only the declaration above
-- keeps it from starting beside nodes of 0.8.

-- The column is described in the SQLite migration of the same name.
ALTER TABLE geofence ADD COLUMN shares_high bigint NOT NULL DEFAULT 0;
