-- +goose Up
-- Oldest release: 0.7

-- +goose StatementBegin
CREATE FUNCTION end_room_invites() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    DELETE FROM invite WHERE creator = NEW.id;
    DELETE FROM invite WHERE attributed = 0 AND room IN
        (SELECT room FROM stay WHERE "user" = NEW.id AND role = 1 UNION ALL SELECT id FROM room WHERE owner = NEW.id);
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER creator_locked_out AFTER UPDATE OF lockouts ON "user" FOR EACH ROW WHEN (NEW.lockouts > OLD.lockouts) EXECUTE FUNCTION end_room_invites();

-- The columns and the trigger are described in the SQLite migration of the same name.
ALTER TABLE invite ADD COLUMN creator bigint REFERENCES "user" (id) ON DELETE CASCADE, ADD COLUMN attributed smallint NOT NULL DEFAULT 0;
CREATE INDEX invite_creator ON invite (creator) WHERE creator IS NOT NULL;
