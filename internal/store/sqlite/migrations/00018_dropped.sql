-- +goose Up

-- See store.DroppedPoints. code and message describe the refusal at the time latest.
CREATE TABLE dropped (
    user    INTEGER NOT NULL,
    device  TEXT NOT NULL,
    points  INTEGER NOT NULL,
    latest  INTEGER NOT NULL,
    code    TEXT NOT NULL,
    message TEXT NOT NULL,
    PRIMARY KEY (user, device)
) WITHOUT ROWID;

-- +goose Down
DROP TABLE dropped;
