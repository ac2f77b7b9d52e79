-- +goose Up
-- Oldest release: 0.10

-- The latest load of each durable actor that had no row. It fences the copies that loaded earlier.
-- Release 0.10 neither adds nor reads rows.
CREATE TABLE durable_vacancy (
    name    TEXT NOT NULL PRIMARY KEY, -- a hash of the kind and the key
    tenure  INTEGER NOT NULL,
    expires INTEGER NOT NULL
) WITHOUT ROWID;
CREATE INDEX durable_vacancy_expires ON durable_vacancy (expires);

-- +goose Down
DROP TABLE durable_vacancy;
