-- +goose Up
-- Oldest release: 0.10

-- The table is described in the SQLite migration of the same name.
CREATE TABLE stay_inviter (
    room    bigint NOT NULL REFERENCES room (id) ON DELETE CASCADE,
    peer    bigint NOT NULL,
    depth   bigint NOT NULL,
    inviter bigint NOT NULL,
    former  bytea NOT NULL,
    PRIMARY KEY (peer, room, depth)
);
CREATE INDEX stay_inviter_room ON stay_inviter (room);
CREATE INDEX stay_inviter_inviter ON stay_inviter (inviter);
CREATE INDEX stay_inviter_former ON stay_inviter (former);
