-- +goose Up
-- Oldest release: 0.6

-- The last greeting from one user to another, and the last decline.
CREATE TABLE greeting (
    asker   INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    asked   INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    state   INTEGER NOT NULL DEFAULT 0, -- 0: only a decline; 1: asked knows only the alias; 2: accepted
    name    TEXT NOT NULL DEFAULT '',   -- the alias
    text    TEXT NOT NULL DEFAULT '',
    quiet   INTEGER NOT NULL DEFAULT 0, -- until when further greetings are dropped
    expires INTEGER NOT NULL,
    PRIMARY KEY (asker, asked)
) STRICT, WITHOUT ROWID;
CREATE INDEX greeting_asked ON greeting (asked);
CREATE INDEX greeting_expires ON greeting (expires);

-- A user's list of blocked strangers. A row outlasts the stranger's erasure, which it must not reveal.
CREATE TABLE stranger_block (
    user    INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    id      TEXT NOT NULL,    -- a hash of the id by which the user knew the stranger
    other   INTEGER NOT NULL,
    former  BLOB NOT NULL,    -- as in barred
    name    TEXT NOT NULL,    -- the alias
    created INTEGER NOT NULL,
    named   INTEGER NOT NULL, -- the user has also blocked the stranger's public id
    PRIMARY KEY (user, id)
) WITHOUT ROWID;
CREATE INDEX stranger_block_other ON stranger_block (other, user);
CREATE INDEX stranger_block_former ON stranger_block (former);

-- The greetings and lifted blocks that count against a user's daily limits.
CREATE TABLE stranger_quota (
    user    INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    greeted TEXT NOT NULL, -- as stranger_block.id; '' for a lifted block
    expires INTEGER NOT NULL
) STRICT;
CREATE INDEX stranger_quota_user ON stranger_quota (user);
CREATE INDEX stranger_quota_expires ON stranger_quota (expires);

-- When the user last changed their alias.
ALTER TABLE meeting ADD COLUMN renamed INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE meeting DROP COLUMN renamed;
DROP TABLE stranger_quota;
DROP TABLE stranger_block;
DROP TABLE greeting;
