-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name.
DROP INDEX IF EXISTS meeting_details;
ALTER TABLE listing ADD COLUMN pool text COLLATE "C", ADD COLUMN review bigint;
DROP INDEX IF EXISTS listing_cell;
CREATE INDEX listing_pool ON listing (cell, pool);
CREATE INDEX listing_review ON listing (coalesce(review, since));
CREATE INDEX meeting_end ON meeting (abs(until)) WHERE linger <> 0 OR chosen <> 0 OR looked <> 0;

-- +goose StatementBegin
CREATE FUNCTION reset_listing_pool() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    UPDATE listing SET pool = NULL, review = NULL WHERE "user" = NEW."user";
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER meeting_pool_changed AFTER UPDATE OF pool ON meeting FOR EACH ROW WHEN (NEW.pool <> OLD.pool) EXECUTE FUNCTION reset_listing_pool();
