-- +goose Up
-- Oldest release: 0.7

-- The user who created the invite; NULL = the operator did, or attributed is 0.
ALTER TABLE invite ADD COLUMN creator INTEGER REFERENCES user (id) ON DELETE CASCADE;
-- 0 = release 0.7 or an earlier one stored the invite, so any member may have created it.
ALTER TABLE invite ADD COLUMN attributed INTEGER NOT NULL DEFAULT 0;
CREATE INDEX invite_creator ON invite (creator) WHERE creator IS NOT NULL;

-- This is endRoomInvites for suspensions and disconnects. A trigger also covers those of release 0.7.
-- +goose StatementBegin
CREATE TRIGGER creator_locked_out AFTER UPDATE OF lockouts ON user WHEN new.lockouts > old.lockouts BEGIN
    DELETE FROM invite WHERE creator = new.id;
    DELETE FROM invite WHERE attributed = 0 AND room IN
        (SELECT room FROM stay WHERE user = new.id AND role = 1 UNION ALL SELECT id FROM room WHERE owner = new.id);
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER creator_locked_out;
DROP INDEX invite_creator;
ALTER TABLE invite DROP COLUMN attributed;
ALTER TABLE invite DROP COLUMN creator;
