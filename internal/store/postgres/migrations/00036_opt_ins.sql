-- +goose Up
-- Oldest release: 0.10

-- The columns are described in the SQLite migration of the same name.
ALTER TABLE meeting ADD COLUMN opt_in bigint NOT NULL DEFAULT 0;

-- +goose StatementBegin
CREATE FUNCTION begin_opt_in() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.until <> 0 AND (abs(OLD.until) <= NEW.chosen OR OLD.pool <> NEW.pool) THEN
        NEW.opt_in := greatest(OLD.opt_in + 1, NEW.chosen);
    END IF;
    RETURN NEW;
END
$$;
-- +goose StatementEnd
CREATE TRIGGER meeting_begun BEFORE UPDATE OF until, pool ON meeting FOR EACH ROW EXECUTE FUNCTION begin_opt_in();

ALTER TABLE conversation
    ADD COLUMN opt_in bigint,
    ADD COLUMN muted  smallint NOT NULL DEFAULT 0;

ALTER TABLE match_share ADD COLUMN opt_in bigint;
