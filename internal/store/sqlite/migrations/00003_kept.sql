-- +goose Up

-- How user shared with friend when their friendship ended, unless that was exact
-- without an end. A new friendship of the two begins with it.
CREATE TABLE kept (
    user      INTEGER NOT NULL,
    friend    INTEGER NOT NULL,
    mode      INTEGER NOT NULL CHECK (mode IN (0, 1, 2)),
    until     INTEGER NOT NULL,
    then_mode INTEGER NOT NULL CHECK (then_mode IN (0, 1, 2)),
    PRIMARY KEY (user, friend)
) WITHOUT ROWID;
CREATE INDEX kept_friend ON kept (friend, user);

-- +goose Down
DROP TABLE kept;
