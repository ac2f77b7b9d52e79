-- +goose Up

-- What others had decided about a user who has erased their account, and may come back
-- under the same id: whom they block (mode NULL), and whom they show less than `exact`;
-- see kept. former is the SHA-256 of that id.
CREATE TABLE barred (
    former    BLOB NOT NULL,
    user      INTEGER NOT NULL,
    mode      INTEGER CHECK (mode IN (0, 1, 2)),
    until     INTEGER NOT NULL DEFAULT 0,
    then_mode INTEGER NOT NULL DEFAULT 0 CHECK (then_mode IN (0, 1, 2))
);
CREATE INDEX barred_former ON barred (former);
CREATE INDEX barred_user ON barred (user);

-- +goose Down
DROP TABLE barred;
