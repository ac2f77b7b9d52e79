-- +goose Up

CREATE TABLE device_key (
    hash    text COLLATE "C" PRIMARY KEY,
    "user"  bigint NOT NULL,
    device  text COLLATE "C" NOT NULL,
    browser bigint NOT NULL CHECK (browser IN (0, 1)),
    created bigint NOT NULL,
    seen    bigint NOT NULL,
    UNIQUE ("user", device)
);

CREATE TABLE sign_in (
    hash    text COLLATE "C" PRIMARY KEY,
    "user"  bigint NOT NULL,
    expires bigint NOT NULL
);
CREATE INDEX sign_in_user ON sign_in ("user");

INSERT INTO counter (name, value) VALUES ('revocations', 0);
