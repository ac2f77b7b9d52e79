-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name.
ALTER TABLE room ADD COLUMN keep bigint NOT NULL DEFAULT 0, ADD COLUMN kind text COLLATE "C" NOT NULL DEFAULT '';

CREATE TABLE room_message (
    room   bigint NOT NULL REFERENCES room (id) ON DELETE CASCADE,
    n      bigint NOT NULL,
    "user" bigint REFERENCES "user" (id) ON DELETE CASCADE,
    public text COLLATE "C" NOT NULL,
    name   text COLLATE "C" NOT NULL,
    ts     bigint NOT NULL,
    key    bytea,
    text   bytea,
    data   bytea,
    PRIMARY KEY (room, n)
);
CREATE INDEX room_message_user ON room_message ("user");

CREATE TABLE room_position (
    room   bigint NOT NULL,
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    viewer bigint NOT NULL,
    rev    bigint NOT NULL,
    taken  bigint NOT NULL,
    fix    text COLLATE "C" NOT NULL,
    cell   text COLLATE "C" NOT NULL,
    PRIMARY KEY ("user", room, viewer),
    FOREIGN KEY (room, "user") REFERENCES stay (room, "user") ON DELETE CASCADE
);
