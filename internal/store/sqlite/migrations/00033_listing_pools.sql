-- +goose Up
-- Oldest release: 0.6

-- A copy of the user's pool, so that a cell reads only the pool that somebody views. The table meeting
-- still decides. NULL means that the pool is changing, or that release 0.6 wrote the row: every
-- pool's read then examines the row, until the sweep sets the column.
ALTER TABLE listing ADD COLUMN pool TEXT;
-- The sweep examines the row once the previous tick begins after this time; NULL = after since.
ALTER TABLE listing ADD COLUMN review INTEGER;
DROP INDEX listing_cell;
CREATE INDEX listing_pool ON listing (cell, pool);
CREATE INDEX listing_review ON listing (coalesce(review, since));
DROP INDEX meeting_details;
CREATE INDEX meeting_end ON meeting (abs(until)) WHERE linger <> 0 OR chosen <> 0 OR looked <> 0;

-- A trigger also covers the changes that release 0.6 makes.
-- +goose StatementBegin
CREATE TRIGGER meeting_pool_changed AFTER UPDATE OF pool ON meeting WHEN new.pool <> old.pool BEGIN
    UPDATE listing SET pool = NULL, review = NULL WHERE user = new.user;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER meeting_pool_changed;
DROP INDEX meeting_end;
CREATE INDEX meeting_details ON meeting (user) WHERE linger <> 0 OR chosen <> 0 OR looked <> 0;
DROP INDEX listing_review;
DROP INDEX listing_pool;
CREATE INDEX listing_cell ON listing (cell);
ALTER TABLE listing DROP COLUMN review;
ALTER TABLE listing DROP COLUMN pool;
