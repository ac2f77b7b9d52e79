-- +goose Up

-- expires is in Unix milliseconds, by the database's clock.
CREATE TABLE lease (
    name    TEXT PRIMARY KEY,
    holder  TEXT NOT NULL,
    expires INTEGER NOT NULL
) WITHOUT ROWID;

-- The last result of NextSession.
ALTER TABLE user ADD COLUMN session INTEGER NOT NULL DEFAULT 0;
ALTER TABLE guest ADD COLUMN session INTEGER NOT NULL DEFAULT 0;

-- The session that last published the pair.
ALTER TABLE told ADD COLUMN session INTEGER NOT NULL DEFAULT 0;
-- A partial index is used only if the query repeats its condition, and PostgreSQL needs "= 1".
DROP INDEX told_near;
CREATE INDEX told_near ON told (user, friend) WHERE near = 1;

-- Which events the webhook wants, and when a node last listed it.
ALTER TABLE webhook ADD COLUMN near INTEGER NOT NULL DEFAULT 1;
ALTER TABLE webhook ADD COLUMN gone INTEGER NOT NULL DEFAULT 1;
ALTER TABLE webhook ADD COLUMN listed INTEGER NOT NULL DEFAULT 0;

-- See store.Lead.
CREATE TABLE lead_device (
    user  INTEGER PRIMARY KEY,
    saved INTEGER NOT NULL,
    state TEXT NOT NULL
);

-- See store.TrackerIDs.
CREATE TABLE tracker_id (
    user   INTEGER NOT NULL,
    friend INTEGER NOT NULL,
    tid    TEXT NOT NULL,
    PRIMARY KEY (user, friend),
    UNIQUE (user, tid)
) WITHOUT ROWID;
CREATE INDEX tracker_id_friend ON tracker_id (friend, user);

-- +goose Down
DROP TABLE tracker_id;
DROP TABLE lead_device;
ALTER TABLE webhook DROP COLUMN listed;
ALTER TABLE webhook DROP COLUMN gone;
ALTER TABLE webhook DROP COLUMN near;
DROP INDEX told_near;
CREATE INDEX told_near ON told (user, friend) WHERE near;
ALTER TABLE told DROP COLUMN session;
ALTER TABLE guest DROP COLUMN session;
ALTER TABLE user DROP COLUMN session;
DROP TABLE lease;
