-- +goose Up
-- Oldest release: 0.9

-- See trackerhome.Store. Earlier releases leave both columns unchanged.
ALTER TABLE tracker ADD COLUMN home INTEGER NOT NULL DEFAULT 0;
ALTER TABLE tracker ADD COLUMN session INTEGER NOT NULL DEFAULT 0;
-- The expression is trackerhome.Slot.
CREATE INDEX tracker_home ON tracker (home, (user % 1024 * 633 % 1024), user);

-- +goose Down
DROP INDEX tracker_home;
ALTER TABLE tracker DROP COLUMN session;
ALTER TABLE tracker DROP COLUMN home;
