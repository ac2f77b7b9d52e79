-- +goose Up

-- The last report over HTTP of each user, by which they are seen again after a restart of
-- the node. Where they were is in history, under ts.
CREATE TABLE tracker (
    user   INTEGER PRIMARY KEY,
    device TEXT NOT NULL,
    ts     INTEGER NOT NULL,
    heard  INTEGER NOT NULL,
    rests  INTEGER NOT NULL,
    every  INTEGER NOT NULL
);

-- +goose Down
DROP TABLE tracker;
