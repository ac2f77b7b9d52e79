-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name. The constraint keeps a
-- node of release 0.5 from renewing a pool's opt-in as a public one.
ALTER TABLE meeting
    ADD COLUMN card        text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN pool        text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN linger      smallint NOT NULL DEFAULT 0,
    ADD COLUMN chosen      bigint NOT NULL DEFAULT 0,
    ADD COLUMN was_name    text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN was_card    text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN was_pool    text COLLATE "C" NOT NULL DEFAULT '',
    ADD COLUMN unhidden    bigint NOT NULL DEFAULT 0,
    ADD COLUMN looked      bigint NOT NULL DEFAULT 0,
    ADD COLUMN looked_pool text COLLATE "C" NOT NULL DEFAULT '',
    ADD CONSTRAINT meeting_pool_is_not_public CHECK (pool = '' OR until <= 0) NOT VALID;
CREATE INDEX meeting_details ON meeting ("user") WHERE linger <> 0 OR chosen <> 0 OR looked <> 0;

-- The foreign key also covers erasures by nodes that predate the table.
CREATE TABLE listing (
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    since  bigint NOT NULL,
    cell   bigint NOT NULL,
    lat    integer NOT NULL,
    lng    integer NOT NULL,
    heard  bigint NOT NULL,
    PRIMARY KEY ("user", since)
);
CREATE INDEX listing_cell ON listing (cell);
