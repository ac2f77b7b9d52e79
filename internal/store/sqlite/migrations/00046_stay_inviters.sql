-- +goose Up
-- Oldest release: 0.10

-- The users through whose invites a peer has entered a room. Depth 1 created the peer's invite,
-- depth 2 that user's invite, and so on. A row outlasts its inviter's stay and account, and also
-- the peer's stay while the peer's own invites can admit others. Release 0.10 adds no rows.
CREATE TABLE stay_inviter (
    room    INTEGER NOT NULL REFERENCES room (id) ON DELETE CASCADE,
    peer    INTEGER NOT NULL, -- as user in stay
    depth   INTEGER NOT NULL,
    inviter INTEGER NOT NULL,
    former  BLOB NOT NULL,    -- the inviter, as in barred
    PRIMARY KEY (peer, room, depth)
) WITHOUT ROWID;
CREATE INDEX stay_inviter_room ON stay_inviter (room);
CREATE INDEX stay_inviter_inviter ON stay_inviter (inviter);
CREATE INDEX stay_inviter_former ON stay_inviter (former);

-- +goose Down
DROP TABLE stay_inviter;
