-- +goose Up
-- Oldest release: 0.6

-- When users made their choices, so that a late or repeated one does not undo a later one.
CREATE TABLE choice (
    user       INTEGER NOT NULL,
    subject    TEXT NOT NULL,    -- what was decided, such as "share 7"
    key        TEXT NOT NULL,    -- the client's; '' stands for the latest choice without one
    protective INTEGER NOT NULL,
    late       INTEGER NOT NULL,
    made       INTEGER NOT NULL, -- Unix microseconds
    other      INTEGER,          -- the user whom subject names
    PRIMARY KEY (user, subject, key, protective)
) STRICT, WITHOUT ROWID;
CREATE INDEX choice_made ON choice (made);
CREATE INDEX choice_other ON choice (other) WHERE other IS NOT NULL;

-- +goose Down
DROP TABLE choice;
