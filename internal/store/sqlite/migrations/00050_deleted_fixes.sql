-- +goose Up
-- Oldest release: 0.11

-- What recognizes the deleted fixes that a user's devices may send again. digests has them newest first,
-- separated by spaces, and newest is their latest time. Release 0.11 does not read the table.
CREATE TABLE deleted_fixes (
    user    INTEGER PRIMARY KEY REFERENCES user (id) ON DELETE CASCADE,
    newest  INTEGER NOT NULL,
    digests TEXT NOT NULL
) STRICT;

-- +goose Down
DROP TABLE deleted_fixes;
