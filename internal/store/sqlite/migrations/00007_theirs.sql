-- +goose Up

-- How friend shares with user: what stands in the row of the other side, which changes
-- in the same transaction. So all that two actors need of each other is read with one
-- look into one table, at half the cost of a join.
ALTER TABLE friendship ADD COLUMN their_mode INTEGER NOT NULL DEFAULT 0 CHECK (their_mode IN (0, 1, 2));
ALTER TABLE friendship ADD COLUMN their_until INTEGER NOT NULL DEFAULT 0;
ALTER TABLE friendship ADD COLUMN their_then INTEGER NOT NULL DEFAULT 0 CHECK (their_then IN (0, 1, 2));
UPDATE friendship SET their_mode = t.mode, their_until = t.until, their_then = t.then_mode
    FROM friendship t WHERE t.user = friendship.friend AND t.friend = friendship.user AND (t.mode <> 0 OR t.until <> 0);

-- +goose Down
ALTER TABLE friendship DROP COLUMN their_then;
ALTER TABLE friendship DROP COLUMN their_until;
ALTER TABLE friendship DROP COLUMN their_mode;
