-- +goose Up

-- What friendship.seen and friendship.since are to hiding from one friend, these are to hiding
-- from everyone: the last report before it, and the last report before it ended. The names differ from
-- those, which queries of earlier releases leave unqualified in joins with user.
ALTER TABLE user ADD COLUMN hidden_seen INTEGER NOT NULL DEFAULT 0;
ALTER TABLE user ADD COLUMN shown_since INTEGER NOT NULL DEFAULT 0;

-- The last values of expires that a node with these columns, and one without them, has written.
ALTER TABLE lease ADD COLUMN own_expires INTEGER NOT NULL DEFAULT 0;
ALTER TABLE lease ADD COLUMN old_expires INTEGER NOT NULL DEFAULT 0;

CREATE INDEX user_restricted ON user (id) WHERE (mode | until | suspended) <> 0;

-- The user is a friend of caller, whose SOS is on. PostgreSQL stores this, and also the friend
-- lists, which SQLite does not need: it keeps a user's friendships together.
CREATE VIEW sos_friend AS SELECT f.friend AS user, s.user AS caller FROM sos s CROSS JOIN friendship f ON f.user = s.user;

-- +goose Down
UPDATE friendship SET seen = u.hidden_seen FROM user u
    WHERE u.id = user AND friendship.mode <> 2 AND u.hidden_seen > max(friendship.since, friendship.seen);
UPDATE friendship SET since = u.shown_since FROM user u WHERE u.id = user AND u.shown_since > friendship.since;
DROP VIEW sos_friend;
DROP INDEX user_restricted;
ALTER TABLE lease DROP COLUMN old_expires;
ALTER TABLE lease DROP COLUMN own_expires;
ALTER TABLE user DROP COLUMN shown_since;
ALTER TABLE user DROP COLUMN hidden_seen;
