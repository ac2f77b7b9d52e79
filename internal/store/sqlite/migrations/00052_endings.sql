-- +goose Up
-- Oldest release: 0.11

-- The friendships that a user has ended, and that have not begun again.
CREATE TABLE unfriending (
    user  INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE, -- who ended it
    other INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    PRIMARY KEY (user, other)
) STRICT, WITHOUT ROWID;
CREATE INDEX unfriending_other ON unfriending (other);

-- Release 0.11 records an ending only in choice, for 30 days, and without saying whether the
-- operator made it. All of its records count as the users', also those that it writes later.
-- +goose StatementBegin
CREATE TRIGGER friendship_ended AFTER INSERT ON choice WHEN new.subject = 'ended ' || new.other BEGIN
    INSERT INTO unfriending (user, other) VALUES (new.user, new.other) ON CONFLICT DO NOTHING;
END;
-- +goose StatementEnd

-- The next ending of these friendships would only update its record, which the trigger does not see.
DELETE FROM choice WHERE subject = 'ended ' || other AND EXISTS (SELECT 1 FROM friendship f WHERE f.user = choice.user AND f.friend = choice.other);
INSERT INTO unfriending (user, other) SELECT DISTINCT c.user, c.other FROM choice c JOIN user a ON a.id = c.user JOIN user b ON b.id = c.other
    WHERE c.protective = 1 AND c.subject IN ('ended ' || c.other, 'friend ' || c.other || ' ')
    AND NOT EXISTS (SELECT 1 FROM friendship f WHERE f.user = c.user AND f.friend = c.other);

-- The ids that have been erased. A row stays when its id is used again.
CREATE TABLE erased_id (
    former     BLOB NOT NULL PRIMARY KEY, -- the SHA-256 of the id
    not_before INTEGER NOT NULL           -- that of a later user with this id
) STRICT, WITHOUT ROWID;
INSERT INTO erased_id SELECT unhex(substr(name, length('erased/') + 1)), value FROM counter WHERE name GLOB 'erased/*';
DELETE FROM counter WHERE name GLOB 'erased/*';

-- The hash of the key or token with which the user last signed all others out, and the not_before
-- of that call. It counts only while the two are equal, so a disconnect by release 0.11 ends it too.
ALTER TABLE user ADD COLUMN spared TEXT NOT NULL DEFAULT '';
ALTER TABLE user ADD COLUMN spared_for INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE user DROP COLUMN spared_for;
ALTER TABLE user DROP COLUMN spared;
-- A restored backup keeps its schema, so the next upgrade must find the rows of both tables again.
INSERT INTO counter (name, value) SELECT 'erased/' || hex(former), not_before FROM erased_id;
DROP TABLE erased_id;
DROP TRIGGER friendship_ended;
INSERT INTO choice (user, subject, key, protective, late, made, other)
    SELECT user, 'ended ' || other, '', 1, 0, unixepoch() * 1000000, other FROM unfriending WHERE true ON CONFLICT DO UPDATE SET made = max(made, excluded.made);
DROP TABLE unfriending;
