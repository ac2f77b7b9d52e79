-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name. The foreign keys also
-- cover erasures by nodes that predate the table.
CREATE TABLE choice (
    "user"     bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    subject    text COLLATE "C" NOT NULL,
    key        text COLLATE "C" NOT NULL,
    protective smallint NOT NULL,
    late       smallint NOT NULL,
    made       bigint NOT NULL,
    other      bigint REFERENCES "user" (id) ON DELETE CASCADE,
    PRIMARY KEY ("user", subject, key, protective)
);
CREATE INDEX choice_made ON choice (made);
CREATE INDEX choice_other ON choice (other) WHERE other IS NOT NULL;
