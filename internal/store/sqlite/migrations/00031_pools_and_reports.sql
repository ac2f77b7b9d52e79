-- +goose Up
-- Oldest release: 0.6

-- The pool of the user's latest opt-in, and the end of that opt-in; '' and 0 if it was public.
-- Triggers maintain both, so they also follow the writes of release 0.6.
ALTER TABLE meeting ADD COLUMN last_pool TEXT NOT NULL DEFAULT '';
ALTER TABLE meeting ADD COLUMN last_end INTEGER NOT NULL DEFAULT 0;
UPDATE meeting SET last_pool = pool, last_end = -until WHERE until < 0;
CREATE INDEX meeting_last_end ON meeting (last_end) WHERE last_end <> 0;

-- +goose StatementBegin
CREATE TRIGGER meeting_added AFTER INSERT ON meeting WHEN new.until < 0 BEGIN
    UPDATE meeting SET last_pool = pool, last_end = -until WHERE user = new.user;
END;
-- +goose StatementEnd

-- An opt-out sets chosen to its time. The sweep of expired opt-ins clears chosen.
-- +goose StatementBegin
CREATE TRIGGER meeting_changed AFTER UPDATE OF until, pool ON meeting BEGIN
    UPDATE meeting SET last_pool = pool, last_end = max(-until, 0) WHERE user = new.user AND until <> 0;
    UPDATE meeting SET last_end = min(last_end, chosen) WHERE user = new.user AND until = 0 AND pool = '' AND chosen <> 0;
END;
-- +goose StatementEnd

-- An alias and card that strangers were shown after the user's previous row, up to the time last.
CREATE TABLE former_profile (
    user INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    last INTEGER NOT NULL,
    name TEXT NOT NULL,
    card TEXT NOT NULL,
    pool TEXT NOT NULL, -- a line break = the user had not opted in
    PRIMARY KEY (user, last)
) STRICT;
CREATE INDEX former_profile_last ON former_profile (last);

-- The user has reported the stranger.
ALTER TABLE stranger_block ADD COLUMN reported INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE stranger_block DROP COLUMN reported;
DROP TABLE former_profile;
DROP TRIGGER meeting_changed;
DROP TRIGGER meeting_added;
DROP INDEX meeting_last_end;
ALTER TABLE meeting DROP COLUMN last_end;
ALTER TABLE meeting DROP COLUMN last_pool;
