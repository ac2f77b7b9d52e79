-- +goose Up
-- Oldest release: 0.6

-- keep: the room stores its last messages and its members' last positions.
-- kind: the application's actor that runs in the room; '' = none. Both are set at creation.
ALTER TABLE room ADD COLUMN keep INTEGER NOT NULL DEFAULT 0;
ALTER TABLE room ADD COLUMN kind TEXT NOT NULL DEFAULT '';

-- The foreign keys also cover deletions by nodes that predate these tables.
CREATE TABLE room_message (
    room   INTEGER NOT NULL REFERENCES room (id) ON DELETE CASCADE,
    n      INTEGER NOT NULL,
    user   INTEGER REFERENCES user (id) ON DELETE CASCADE, -- NULL = the author has no account
    public TEXT NOT NULL,
    name   TEXT NOT NULL,
    ts     INTEGER NOT NULL,
    key    BLOB,
    text   BLOB, -- may contain NUL
    data   BLOB,
    PRIMARY KEY (room, n)
) STRICT;
CREATE INDEX room_message_user ON room_message (user);

-- The row of viewer 0 has a member's last position. A row without one withdraws the positions
-- of a lower rev from its viewer, or with 0 from everybody.
CREATE TABLE room_position (
    room   INTEGER NOT NULL,
    user   INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    viewer INTEGER NOT NULL,
    rev    INTEGER NOT NULL,
    taken  INTEGER NOT NULL,
    fix    TEXT NOT NULL, -- as in last_known
    cell   TEXT NOT NULL,
    PRIMARY KEY (user, room, viewer),
    FOREIGN KEY (room, user) REFERENCES stay (room, user) ON DELETE CASCADE
) STRICT, WITHOUT ROWID;

-- +goose Down
DROP TABLE room_position;
DROP TABLE room_message;
ALTER TABLE room DROP COLUMN kind;
ALTER TABLE room DROP COLUMN keep;
