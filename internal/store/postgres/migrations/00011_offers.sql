-- +goose Up

-- The columns are described in the SQLite migration of the same name. The foreign keys cover
-- deletions by nodes that predate these tables.
ALTER TABLE geofence ADD COLUMN seen bigint NOT NULL DEFAULT 0, ADD COLUMN doubts bigint NOT NULL DEFAULT 0;
ALTER TABLE sos ADD COLUMN pressed bigint NOT NULL DEFAULT 0, ADD COLUMN reminded bigint NOT NULL DEFAULT 0,
    ADD COLUMN seen_by text COLLATE "C" NOT NULL DEFAULT '';

CREATE TABLE place_offer (
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    sender bigint NOT NULL,
    place  text COLLATE "C" NOT NULL,
    id     text COLLATE "C" NOT NULL,
    PRIMARY KEY ("user", sender, place),
    FOREIGN KEY (sender, place) REFERENCES geofence ("user", id) ON DELETE CASCADE
);
CREATE INDEX place_offer_sender ON place_offer (sender, place);

CREATE TABLE alert_default (
    "user"  bigint PRIMARY KEY REFERENCES "user" (id) ON DELETE CASCADE,
    near    bigint NOT NULL,
    places  bigint NOT NULL,
    silent  bigint NOT NULL,
    battery bigint NOT NULL
);
