-- +goose Up

-- See store.DroppedPoints. The foreign key covers erasures by nodes that predate the table.
CREATE TABLE dropped (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    device  text COLLATE "C" NOT NULL,
    points  bigint NOT NULL,
    latest  bigint NOT NULL,
    code    text COLLATE "C" NOT NULL,
    message text COLLATE "C" NOT NULL,
    PRIMARY KEY ("user", device)
);
