-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name.
ALTER TABLE meeting
    ADD COLUMN last_pool text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN last_end  bigint NOT NULL DEFAULT 0;
UPDATE meeting SET last_pool = pool, last_end = -until WHERE until < 0;
CREATE INDEX meeting_last_end ON meeting (last_end) WHERE last_end <> 0;

-- An opt-out sets chosen to its time. The sweep of expired opt-ins clears chosen.
-- +goose StatementBegin
CREATE FUNCTION note_last_pool() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.until < 0 OR NEW.until > 0 AND TG_OP = 'UPDATE' THEN
        NEW.last_pool := NEW.pool;
        NEW.last_end := greatest(-NEW.until, 0);
    ELSIF TG_OP = 'UPDATE' AND NEW.pool = '' AND NEW.chosen <> 0 THEN
        NEW.last_end := least(NEW.last_end, NEW.chosen);
    END IF;
    RETURN NEW;
END
$$;
-- +goose StatementEnd
CREATE TRIGGER meeting_changed BEFORE INSERT OR UPDATE OF until, pool ON meeting FOR EACH ROW EXECUTE FUNCTION note_last_pool();

CREATE TABLE former_profile (
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    last   bigint NOT NULL,
    name   text COLLATE "C" NOT NULL,
    card   text COLLATE "C" NOT NULL,
    pool   text COLLATE "C" NOT NULL,
    PRIMARY KEY ("user", last)
);
CREATE INDEX former_profile_last ON former_profile (last);

ALTER TABLE stranger_block ADD COLUMN reported smallint NOT NULL DEFAULT 0;
