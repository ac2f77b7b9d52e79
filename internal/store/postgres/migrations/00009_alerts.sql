-- +goose Up

-- The columns are described in the SQLite migration of the same name. The foreign keys cover
-- erasures by nodes that predate these tables.
ALTER TABLE "user" ADD COLUMN alerts_rev bigint NOT NULL DEFAULT 0, ADD COLUMN exact_rev bigint NOT NULL DEFAULT 0;
ALTER TABLE friendship ADD COLUMN exact_rev bigint NOT NULL DEFAULT 0;

CREATE TABLE geofence (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    id      text COLLATE "C" NOT NULL,
    name    text COLLATE "C" NOT NULL,
    lat     bigint NOT NULL,
    lng     bigint NOT NULL,
    radius  double precision NOT NULL,
    created bigint NOT NULL,
    rev     bigint NOT NULL,
    side    bigint NOT NULL,
    ts      bigint NOT NULL,
    shares  bigint NOT NULL,
    PRIMARY KEY ("user", id)
);

CREATE TABLE crossing (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    place   text COLLATE "C" NOT NULL,
    arrived bigint NOT NULL,
    rev     bigint NOT NULL,
    ts      bigint NOT NULL,
    viewers text COLLATE "C" NOT NULL,
    PRIMARY KEY ("user", place, arrived)
);

CREATE TABLE crossing_cursor (
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    device text COLLATE "C" NOT NULL,
    rev    bigint NOT NULL,
    PRIMARY KEY ("user", device)
);

CREATE TABLE sos (
    "user"  bigint PRIMARY KEY REFERENCES "user" (id) ON DELETE CASCADE,
    since   bigint NOT NULL,
    fix     text COLLATE "C" NOT NULL,
    cell    text COLLATE "C" NOT NULL,
    viewers text COLLATE "C" NOT NULL
);

CREATE TABLE alert_choice (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    friend  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    near    bigint NOT NULL,
    places  bigint NOT NULL,
    silent  bigint NOT NULL,
    battery bigint NOT NULL,
    is_near bigint NOT NULL DEFAULT 0,
    is_low  bigint NOT NULL DEFAULT 0,
    seen    bigint NOT NULL DEFAULT 0,
    alerted bigint NOT NULL DEFAULT 0,
    due     bigint NOT NULL DEFAULT 0,
    PRIMARY KEY ("user", friend)
);
CREATE INDEX alert_choice_friend ON alert_choice (friend);
CREATE INDEX alert_choice_due ON alert_choice (due) WHERE silent = 1;

ALTER TABLE webhook ADD COLUMN alerts bigint NOT NULL DEFAULT 0;
ALTER TABLE event ADD COLUMN body text COLLATE "C" NOT NULL DEFAULT '';
