-- +goose Up
-- Oldest release: 0.10

-- The table is described in the SQLite migration of the same name.
CREATE TABLE durable_vacancy (
    name    text COLLATE "C" PRIMARY KEY,
    tenure  bigint NOT NULL,
    expires bigint NOT NULL
);
CREATE INDEX durable_vacancy_expires ON durable_vacancy (expires);
