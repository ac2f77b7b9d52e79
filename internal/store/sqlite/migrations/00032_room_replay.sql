-- +goose Up
-- Oldest release: 0.6

-- handled: the last kept message that the state includes.
-- acted: the last one whose Step saved nothing, and whose other effects were carried out.
-- numbered: the version to which those two belong. Release 0.6 changes only the version.
-- claimed: until when a node delivers the deadline of the room that has ended.
ALTER TABLE room_actor ADD COLUMN handled INTEGER NOT NULL DEFAULT 0;
ALTER TABLE room_actor ADD COLUMN acted INTEGER NOT NULL DEFAULT 0;
ALTER TABLE room_actor ADD COLUMN numbered INTEGER NOT NULL DEFAULT 0;
ALTER TABLE room_actor ADD COLUMN claimed INTEGER NOT NULL DEFAULT 0;
-- The actor's last failure.
ALTER TABLE room_actor ADD COLUMN failed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE room_actor ADD COLUMN cause TEXT NOT NULL DEFAULT '';
ALTER TABLE room_actor ADD COLUMN failure TEXT NOT NULL DEFAULT '';

-- In a room with a kind, the last message of a peer that has made way for later ones.
ALTER TABLE room ADD COLUMN pruned INTEGER NOT NULL DEFAULT 0;

-- The users that a message of a room's actor is about.
CREATE TABLE room_mention (
    room INTEGER NOT NULL,
    n    INTEGER NOT NULL,
    user INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    PRIMARY KEY (room, n, user),
    FOREIGN KEY (room, n) REFERENCES room_message (room, n) ON DELETE CASCADE
) WITHOUT ROWID;
CREATE INDEX room_mention_user ON room_mention (user);

-- A trigger also covers users that a node of release 0.6 erases.
-- +goose StatementBegin
CREATE TRIGGER room_mention_deleted AFTER DELETE ON room_mention BEGIN
    DELETE FROM room_message WHERE room = old.room AND n = old.n;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER room_mention_deleted;
DROP TABLE room_mention;
ALTER TABLE room DROP COLUMN pruned;
ALTER TABLE room_actor DROP COLUMN failure;
ALTER TABLE room_actor DROP COLUMN cause;
ALTER TABLE room_actor DROP COLUMN failed;
ALTER TABLE room_actor DROP COLUMN claimed;
ALTER TABLE room_actor DROP COLUMN numbered;
ALTER TABLE room_actor DROP COLUMN acted;
ALTER TABLE room_actor DROP COLUMN handled;
