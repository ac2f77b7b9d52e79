-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name. The foreign keys also
-- cover erasures by nodes that predate the tables.
CREATE TABLE greeting (
    asker   bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    asked   bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    state   smallint NOT NULL DEFAULT 0,
    name    text COLLATE "C" NOT NULL DEFAULT '',
    text    text COLLATE "C" NOT NULL DEFAULT '',
    quiet   bigint NOT NULL DEFAULT 0,
    expires bigint NOT NULL,
    PRIMARY KEY (asker, asked)
);
CREATE INDEX greeting_asked ON greeting (asked);
CREATE INDEX greeting_expires ON greeting (expires);

CREATE TABLE stranger_block (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    id      text COLLATE "C" NOT NULL,
    other   bigint NOT NULL,
    former  bytea NOT NULL,
    name    text COLLATE "C" NOT NULL,
    created bigint NOT NULL,
    named   smallint NOT NULL,
    PRIMARY KEY ("user", id)
);
CREATE INDEX stranger_block_other ON stranger_block (other, "user");
CREATE INDEX stranger_block_former ON stranger_block (former);

CREATE TABLE stranger_quota (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    greeted text COLLATE "C" NOT NULL,
    expires bigint NOT NULL
);
ALTER TABLE stranger_quota REPLICA IDENTITY FULL; -- it has no primary key
CREATE INDEX stranger_quota_user ON stranger_quota ("user");
CREATE INDEX stranger_quota_expires ON stranger_quota (expires);

ALTER TABLE meeting ADD COLUMN renamed bigint NOT NULL DEFAULT 0;
