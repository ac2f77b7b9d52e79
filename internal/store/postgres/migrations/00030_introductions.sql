-- +goose Up
-- Oldest release: 0.7

-- The columns are described in the SQLite migration of the same name. The foreign keys cover
-- erasures by release 0.7.
CREATE TABLE introduction (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    other   bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    via     bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    invited bigint NOT NULL,
    expires bigint NOT NULL,
    PRIMARY KEY ("user", other)
);
CREATE INDEX introduction_other ON introduction (other);
CREATE INDEX introduction_via ON introduction (via);
CREATE INDEX introduction_expires ON introduction (expires);

CREATE TABLE tracker_region (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    device  text COLLATE "C" NOT NULL,
    state   text COLLATE "C" NOT NULL,
    renewed bigint NOT NULL,
    PRIMARY KEY ("user", device)
);

ALTER TABLE request ADD COLUMN via bigint NOT NULL DEFAULT 0;
