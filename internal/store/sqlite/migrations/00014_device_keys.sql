-- +goose Up

-- See store.DeviceKeys. hash is the SHA-256 of the key in hexadecimal, so that a batch of
-- hashes can be passed as JSON.
CREATE TABLE device_key (
    hash    TEXT PRIMARY KEY,
    user    INTEGER NOT NULL,
    device  TEXT NOT NULL,
    browser INTEGER NOT NULL CHECK (browser IN (0, 1)),
    created INTEGER NOT NULL,
    seen    INTEGER NOT NULL,
    UNIQUE (user, device)
) WITHOUT ROWID;

-- See store.SignIns.
CREATE TABLE sign_in (
    hash    TEXT PRIMARY KEY,
    user    INTEGER NOT NULL,
    expires INTEGER NOT NULL
) WITHOUT ROWID;
CREATE INDEX sign_in_user ON sign_in (user);

INSERT INTO counter (name, value) VALUES ('revocations', 0);

-- +goose Down
DELETE FROM counter WHERE name = 'revocations';
DROP TABLE sign_in;
DROP TABLE device_key;
