-- +goose Up

-- The last revision that changed what the user's actor must watch; 0 = nothing ever did.
ALTER TABLE user ADD COLUMN alerts_rev INTEGER NOT NULL DEFAULT 0;

-- The last revision that replaced a share other than `exact` without an end.
ALTER TABLE user ADD COLUMN exact_rev INTEGER NOT NULL DEFAULT 0;
ALTER TABLE friendship ADD COLUMN exact_rev INTEGER NOT NULL DEFAULT 0;

-- See presence.Fence.
CREATE TABLE geofence (
    user    INTEGER NOT NULL,
    id      TEXT    NOT NULL,
    name    TEXT    NOT NULL,
    lat     INTEGER NOT NULL,
    lng     INTEGER NOT NULL,
    radius  REAL    NOT NULL,
    created INTEGER NOT NULL,
    rev     INTEGER NOT NULL,
    side    INTEGER NOT NULL,
    ts      INTEGER NOT NULL,
    shares  INTEGER NOT NULL,
    PRIMARY KEY (user, id)
) WITHOUT ROWID;

-- The last arrival and the last departure at each geofence. viewers lists the friends who
-- were told, as ",1,2,".
CREATE TABLE crossing (
    user    INTEGER NOT NULL,
    place   TEXT    NOT NULL,
    arrived INTEGER NOT NULL,
    rev     INTEGER NOT NULL,
    ts      INTEGER NOT NULL,
    viewers TEXT    NOT NULL,
    PRIMARY KEY (user, place, arrived)
) WITHOUT ROWID;

-- The rev of the last crossing that a polling device was given.
CREATE TABLE crossing_cursor (
    user   INTEGER NOT NULL,
    device TEXT    NOT NULL,
    rev    INTEGER NOT NULL,
    PRIMARY KEY (user, device)
) WITHOUT ROWID;

-- An SOS that is on. fix and cell are encoded as last_known.fix. viewers is a JSON object
-- with the share of each friend who was told.
CREATE TABLE sos (
    user    INTEGER PRIMARY KEY,
    since   INTEGER NOT NULL,
    fix     TEXT    NOT NULL,
    cell    TEXT    NOT NULL,
    viewers TEXT    NOT NULL
);

-- See presence.AlertChoice. The columns after battery keep an alert from being repeated.
CREATE TABLE alert_choice (
    user    INTEGER NOT NULL,
    friend  INTEGER NOT NULL,
    near    INTEGER NOT NULL,
    places  INTEGER NOT NULL,
    silent  INTEGER NOT NULL,
    battery INTEGER NOT NULL,
    is_near INTEGER NOT NULL DEFAULT 0,
    is_low  INTEGER NOT NULL DEFAULT 0,
    seen    INTEGER NOT NULL DEFAULT 0, -- the friend's last report that the user may know of
    alerted INTEGER NOT NULL DEFAULT 0, -- the value of seen whose silence was reported
    due     INTEGER NOT NULL DEFAULT 0, -- of the next check for silence
    PRIMARY KEY (user, friend)
) WITHOUT ROWID;
CREATE INDEX alert_choice_friend ON alert_choice (friend);
CREATE INDEX alert_choice_due ON alert_choice (due) WHERE silent = 1;

-- alerts has a bit for each type of alert that a webhook wants. An event with a body is an
-- alert; its friend is 0 for a place, and the user for an SOS, so each kind keeps its order.
ALTER TABLE webhook ADD COLUMN alerts INTEGER NOT NULL DEFAULT 0;
ALTER TABLE event ADD COLUMN body TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE event DROP COLUMN body;
ALTER TABLE webhook DROP COLUMN alerts;
DROP TABLE alert_choice;
DROP TABLE sos;
DROP TABLE crossing_cursor;
DROP TABLE crossing;
DROP TABLE geofence;
ALTER TABLE friendship DROP COLUMN exact_rev;
ALTER TABLE user DROP COLUMN exact_rev;
ALTER TABLE user DROP COLUMN alerts_rev;
