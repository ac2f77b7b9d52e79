-- +goose Up

-- user.seen: when the user last reported, as far as it was written.
-- friendship.seen, since: when user last reported while friend could see it, up to the
-- time at which friend could for the last time begin to; user.seen was since then. So
-- what is later than since counts as well, while user shares.
ALTER TABLE user ADD COLUMN seen INTEGER NOT NULL DEFAULT 0;
ALTER TABLE friendship ADD COLUMN seen INTEGER NOT NULL DEFAULT 0;
ALTER TABLE friendship ADD COLUMN since INTEGER NOT NULL DEFAULT 0;

-- Shares that end.
CREATE INDEX user_until ON user (until) WHERE until <> 0;
CREATE INDEX friendship_until ON friendship (until) WHERE until <> 0;

-- +goose Down
DROP INDEX friendship_until;
DROP INDEX user_until;
ALTER TABLE friendship DROP COLUMN since;
ALTER TABLE friendship DROP COLUMN seen;
ALTER TABLE user DROP COLUMN seen;
