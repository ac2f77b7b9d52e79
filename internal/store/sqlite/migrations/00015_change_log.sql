-- +goose Up

-- See store.ChangeLog. body is a CBOR array of store.Change. A trimmed entry keeps only
-- its number and time.
CREATE TABLE change_log (
    number  INTEGER PRIMARY KEY AUTOINCREMENT,
    at      INTEGER NOT NULL DEFAULT (CAST(unixepoch('subsec') * 1000 AS INTEGER)),
    body    BLOB,
    revoked TEXT,   -- the hash of a deleted device key
    erased  INTEGER -- the user whose erasure is in body
);
INSERT INTO change_log DEFAULT VALUES;

-- +goose StatementBegin
CREATE TRIGGER device_key_deleted AFTER DELETE ON device_key BEGIN
    INSERT INTO change_log (revoked) VALUES (OLD.hash);
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER device_key_deleted;
DROP TABLE change_log;
