-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name.
ALTER TABLE geofence
    ADD COLUMN pending bigint NOT NULL DEFAULT 0,
    ADD COLUMN due bigint NOT NULL DEFAULT 0,
    ADD COLUMN witnesses text COLLATE "C" NOT NULL DEFAULT '';
CREATE INDEX geofence_due ON geofence (due) WHERE due <> 0;
