-- +goose Up

-- What a room is. Positions and messages are in memory only. tenure counts how often an
-- instance has begun to serve the room: no number that clients were told comes again.
CREATE TABLE room (
    id       INTEGER PRIMARY KEY AUTOINCREMENT,
    public   TEXT NOT NULL UNIQUE,
    name     TEXT NOT NULL,
    owner    INTEGER NOT NULL,
    open     INTEGER NOT NULL CHECK (open IN (0, 1)),
    capacity INTEGER NOT NULL,
    created  INTEGER NOT NULL,
    until    INTEGER NOT NULL,
    tenure   INTEGER NOT NULL DEFAULT 0,
    rev      INTEGER NOT NULL
);
CREATE INDEX room_until ON room (until);
CREATE INDEX room_owner ON room (owner);

-- Who belongs to a room: users, and guests (whose ids are above those of all users).
-- here: they count as present, and come back without a join. visit rises each time that
-- they come; since, when they first did.
CREATE TABLE stay (
    room   INTEGER NOT NULL,
    user   INTEGER NOT NULL,
    role   INTEGER NOT NULL CHECK (role IN (0, 1)),
    hidden INTEGER NOT NULL DEFAULT 0 CHECK (hidden IN (0, 1)),
    here   INTEGER NOT NULL CHECK (here IN (0, 1)),
    visit  INTEGER NOT NULL,
    since  INTEGER NOT NULL,
    PRIMARY KEY (room, user)
) WITHOUT ROWID;
CREATE INDEX stay_user ON stay (user, room);

-- Secrets are stored as their SHA-256.
CREATE TABLE invite (
    id     INTEGER PRIMARY KEY AUTOINCREMENT,
    room   INTEGER NOT NULL,
    secret BLOB NOT NULL UNIQUE,
    role   INTEGER NOT NULL CHECK (role IN (0, 1)),
    until  INTEGER NOT NULL,
    uses   INTEGER -- that are left; NULL = as many as come
);
CREATE INDEX invite_room ON invite (room);

CREATE TABLE guest (
    id     INTEGER PRIMARY KEY AUTOINCREMENT,
    room   INTEGER NOT NULL,
    public TEXT NOT NULL UNIQUE,
    name   TEXT NOT NULL,
    token  BLOB NOT NULL UNIQUE
);
CREATE INDEX guest_room ON guest (room);

-- Who was kicked, as in barred: only an invite lets them in again. All that there were
-- ended with it.
CREATE TABLE kicked (
    room   INTEGER NOT NULL,
    former BLOB NOT NULL,
    PRIMARY KEY (room, former)
) WITHOUT ROWID;

CREATE TABLE spot (
    room INTEGER NOT NULL,
    key  TEXT NOT NULL,
    lat  INTEGER NOT NULL,
    lng  INTEGER NOT NULL,
    name TEXT NOT NULL,
    PRIMARY KEY (room, key)
) WITHOUT ROWID;

-- +goose Down
DROP TABLE spot;
DROP TABLE kicked;
DROP TABLE guest;
DROP TABLE invite;
DROP TABLE stay;
DROP TABLE room;
