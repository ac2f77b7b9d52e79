-- +goose Up
-- Oldest release: 0.11

-- The table is described in the SQLite migration of the same name.
CREATE TABLE deleted_fixes (
    "user"  bigint PRIMARY KEY REFERENCES "user" (id) ON DELETE CASCADE,
    newest  bigint NOT NULL,
    digests text COLLATE "C" NOT NULL
);
