-- +goose Up
-- Oldest release: 0.6

-- keep: the room stores its last messages and its members' last positions.
-- kind: the application's actor that runs in the room; '' = none. Both are set at creation.
ALTER TABLE room ADD COLUMN keep INTEGER NOT NULL DEFAULT 0;
ALTER TABLE room ADD COLUMN kind TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE room DROP COLUMN kind;
ALTER TABLE room DROP COLUMN keep;
