-- +goose Up

-- See presence.Access.
ALTER TABLE user ADD COLUMN suspended INTEGER NOT NULL DEFAULT 0;
ALTER TABLE user ADD COLUMN not_before INTEGER NOT NULL DEFAULT 0;
ALTER TABLE user ADD COLUMN lockouts INTEGER NOT NULL DEFAULT 0;

-- See store.Administration.SimilarUsers.
CREATE INDEX user_lower ON user (lower(public));

-- +goose Down
DROP INDEX user_lower;
ALTER TABLE user DROP COLUMN lockouts;
ALTER TABLE user DROP COLUMN not_before;
ALTER TABLE user DROP COLUMN suspended;
