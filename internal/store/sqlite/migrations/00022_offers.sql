-- +goose Up

-- seen is the time of the last fix that shares and doubts describe; see presence.Fence.
ALTER TABLE geofence ADD COLUMN seen INTEGER NOT NULL DEFAULT 0;
ALTER TABLE geofence ADD COLUMN doubts INTEGER NOT NULL DEFAULT 0;

-- When friends were last notified, and when the sender was last reminded; 0 = at since.
-- seen_by lists the friends who have seen it since then, as crossing.viewers does.
ALTER TABLE sos ADD COLUMN pressed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE sos ADD COLUMN reminded INTEGER NOT NULL DEFAULT 0;
ALTER TABLE sos ADD COLUMN seen_by TEXT NOT NULL DEFAULT '';

-- A geofence of sender that user may copy.
CREATE TABLE place_offer (
    user   INTEGER NOT NULL,
    sender INTEGER NOT NULL,
    place  TEXT    NOT NULL,
    id     TEXT    NOT NULL,
    PRIMARY KEY (user, sender, place)
) WITHOUT ROWID;
CREATE INDEX place_offer_sender ON place_offer (sender, place);

-- The alert_choice that each new friendship of the user gets.
CREATE TABLE alert_default (
    user    INTEGER PRIMARY KEY,
    near    INTEGER NOT NULL,
    places  INTEGER NOT NULL,
    silent  INTEGER NOT NULL,
    battery INTEGER NOT NULL
);

-- +goose Down
DROP TABLE alert_default;
DROP TABLE place_offer;
ALTER TABLE sos DROP COLUMN seen_by;
ALTER TABLE sos DROP COLUMN reminded;
ALTER TABLE sos DROP COLUMN pressed;
ALTER TABLE geofence DROP COLUMN doubts;
ALTER TABLE geofence DROP COLUMN seen;
