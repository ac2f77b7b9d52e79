-- +goose Up

-- See presence.LastKnown. viewer 0 applies to every friend without a row of their own.
-- fix is '' if there is no position.
CREATE TABLE last_known (
    user    INTEGER NOT NULL,
    viewer  INTEGER NOT NULL,
    taken   INTEGER NOT NULL,
    rev     INTEGER NOT NULL,
    all_rev INTEGER NOT NULL,
    heard   INTEGER NOT NULL,
    lingers INTEGER NOT NULL,
    fix     TEXT NOT NULL,
    PRIMARY KEY (user, viewer)
) WITHOUT ROWID;
CREATE INDEX last_known_heard ON last_known (heard);

-- A revision at which the friendship existed, as early as is known; NULL = rev.
ALTER TABLE friendship ADD COLUMN began INTEGER;

-- The last revision that replaced a share of `area`.
ALTER TABLE friendship ADD COLUMN area_rev INTEGER NOT NULL DEFAULT 0;
ALTER TABLE user ADD COLUMN area_rev INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE user DROP COLUMN area_rev;
ALTER TABLE friendship DROP COLUMN area_rev;
ALTER TABLE friendship DROP COLUMN began;
DROP TABLE last_known;
