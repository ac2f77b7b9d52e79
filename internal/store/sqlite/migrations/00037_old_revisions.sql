-- +goose Up
-- Oldest release: 0.7

-- The high 32 bits of the revision in shares. That column keeps its range for release 0.7.
ALTER TABLE geofence ADD COLUMN shares_high INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE geofence DROP COLUMN shares_high;
