-- +goose Up
-- Oldest release: 0.6

-- An arrival or departure that was pending when the user's session ended; see presence.Fence.
-- pending: the time of its first fix. due: when it counts; 0 = none is pending.
-- witnesses: the friends who were in range, as a JSON array; '' = the distance does not matter.
ALTER TABLE geofence ADD COLUMN pending INTEGER NOT NULL DEFAULT 0;
ALTER TABLE geofence ADD COLUMN due INTEGER NOT NULL DEFAULT 0;
ALTER TABLE geofence ADD COLUMN witnesses TEXT NOT NULL DEFAULT '';
CREATE INDEX geofence_due ON geofence (due) WHERE due <> 0;

-- +goose Down
DROP INDEX geofence_due;
ALTER TABLE geofence DROP COLUMN witnesses;
ALTER TABLE geofence DROP COLUMN due;
ALTER TABLE geofence DROP COLUMN pending;
