-- +goose Up

-- From which cells of presence.AreaGrid a user has looked at strangers, by their centres
-- in 1e-7 degrees, and on which day since 1970 last. It limits how many a user can look
-- from, and what is older than yesterday is deleted. last = 1: the latest of them.
CREATE TABLE lookout (
    user INTEGER NOT NULL,
    lat  INTEGER NOT NULL,
    lng  INTEGER NOT NULL,
    day  INTEGER NOT NULL,
    last INTEGER NOT NULL CHECK (last IN (0, 1)),
    PRIMARY KEY (user, lat, lng)
) WITHOUT ROWID;
CREATE INDEX lookout_day ON lookout (day);

-- Until when a user meets strangers, in unix milliseconds, and how these are to call them.
CREATE TABLE meeting (
    user  INTEGER PRIMARY KEY,
    until INTEGER NOT NULL,
    name  TEXT    NOT NULL
);

-- Keys that the store made at random, and that nodes need to be the same after a restart.
CREATE TABLE secret (
    name  TEXT PRIMARY KEY,
    value BLOB NOT NULL
) WITHOUT ROWID;

-- stranger = 1: user does not know who that is, and no list of theirs says it. 2: they
-- have asked by name since.
ALTER TABLE request ADD COLUMN stranger INTEGER NOT NULL DEFAULT 0;
ALTER TABLE blocked ADD COLUMN stranger INTEGER NOT NULL DEFAULT 0;
-- Unix milliseconds: other goes on meeting user as a stranger until the next tick.
ALTER TABLE blocked ADD COLUMN since INTEGER NOT NULL DEFAULT 0;
ALTER TABLE barred ADD COLUMN stranger INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE barred DROP COLUMN stranger;
ALTER TABLE blocked DROP COLUMN since;
ALTER TABLE blocked DROP COLUMN stranger;
ALTER TABLE request DROP COLUMN stranger;
DROP TABLE secret;
DROP TABLE meeting;
DROP TABLE lookout;
