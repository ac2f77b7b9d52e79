-- +goose Up

-- The foreign key covers erasures by nodes that predate the table.
CREATE TABLE last_known (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    viewer  bigint NOT NULL,
    taken   bigint NOT NULL,
    rev     bigint NOT NULL,
    all_rev bigint NOT NULL,
    heard   bigint NOT NULL,
    lingers bigint NOT NULL,
    fix     text COLLATE "C" NOT NULL,
    PRIMARY KEY ("user", viewer)
);
CREATE INDEX last_known_heard ON last_known (heard);

ALTER TABLE "user" ADD COLUMN area_rev bigint NOT NULL DEFAULT 0;
ALTER TABLE friendship ADD COLUMN began bigint, ADD COLUMN area_rev bigint NOT NULL DEFAULT 0;
