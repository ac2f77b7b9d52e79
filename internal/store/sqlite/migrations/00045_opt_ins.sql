-- +goose Up
-- Oldest release: 0.10

-- Identifies the user's latest opt-in. A renewal in the same pool keeps it. A trigger maintains
-- it, so it also follows the writes of release 0.10.
ALTER TABLE meeting ADD COLUMN opt_in INTEGER NOT NULL DEFAULT 0;

-- Each opt-in and renewal sets chosen to its time.
-- +goose StatementBegin
CREATE TRIGGER meeting_begun AFTER UPDATE OF until, pool ON meeting
WHEN new.until <> 0 AND (abs(old.until) <= new.chosen OR old.pool <> new.pool) BEGIN
    UPDATE meeting SET opt_in = max(opt_in + 1, chosen) WHERE user = new.user;
END;
-- +goose StatementEnd

-- The opt-in in which the user sent or received the greeting; NULL = none, or it is not known.
ALTER TABLE conversation ADD COLUMN opt_in INTEGER;
-- The user has opted out before the greeting was accepted, and has not written since.
ALTER TABLE conversation ADD COLUMN muted INTEGER NOT NULL DEFAULT 0;

-- The opt-in that the share follows. Release 0.10 leaves it NULL, which stands for the current one.
ALTER TABLE match_share ADD COLUMN opt_in INTEGER;

-- +goose Down
ALTER TABLE match_share DROP COLUMN opt_in;
ALTER TABLE conversation DROP COLUMN muted;
ALTER TABLE conversation DROP COLUMN opt_in;
DROP TRIGGER meeting_begun;
ALTER TABLE meeting DROP COLUMN opt_in;
