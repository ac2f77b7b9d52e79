-- +goose Up
-- Oldest release: 0.6

-- The application's actor of each room that has a kind.
-- wake: its deadline; 0 = none, -1 = the actor has not run yet.
-- version: the tenure times 2^32, plus the number of the last save in that tenure.
CREATE TABLE room_actor (
    room    INTEGER PRIMARY KEY,
    wake    INTEGER NOT NULL,
    version INTEGER NOT NULL,
    state   BLOB
);
CREATE INDEX room_actor_wake ON room_actor (wake) WHERE wake <> 0;

-- Users who have left such a room. Its actor is told if they are erased.
CREATE TABLE room_former (
    user INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    room INTEGER NOT NULL,
    PRIMARY KEY (user, room)
) WITHOUT ROWID;
CREATE INDEX room_former_room ON room_former (room);

-- Erasures that the room's actor has yet to handle.
CREATE TABLE room_erased (
    room   INTEGER NOT NULL,
    public TEXT NOT NULL,
    PRIMARY KEY (room, public)
) WITHOUT ROWID;

-- +goose Down
DROP TABLE room_erased;
DROP TABLE room_former;
DROP TABLE room_actor;
