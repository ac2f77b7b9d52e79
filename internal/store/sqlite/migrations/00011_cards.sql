-- +goose Up

-- How the user is shown to others; '' = not set.
ALTER TABLE user ADD COLUMN name TEXT NOT NULL DEFAULT '';
ALTER TABLE user ADD COLUMN color TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE user DROP COLUMN color;
ALTER TABLE user DROP COLUMN name;
