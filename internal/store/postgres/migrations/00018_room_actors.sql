-- +goose Up
-- Oldest release: 0.6

-- The tables are described in the SQLite migration of the same name.
CREATE TABLE room_actor (
    room    bigint PRIMARY KEY,
    wake    bigint NOT NULL,
    version bigint NOT NULL,
    state   bytea
);
CREATE INDEX room_actor_wake ON room_actor (wake) WHERE wake <> 0;

CREATE TABLE room_former (
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    room   bigint NOT NULL,
    PRIMARY KEY ("user", room)
);
CREATE INDEX room_former_room ON room_former (room);

CREATE TABLE room_erased (
    room   bigint NOT NULL,
    public text COLLATE "C" NOT NULL,
    PRIMARY KEY (room, public)
);
