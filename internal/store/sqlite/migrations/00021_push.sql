-- +goose Up

-- See presence.PushSubscription. id is derived from the endpoint, and service is its host.
CREATE TABLE push_subscription (
    id       TEXT PRIMARY KEY,
    user     INTEGER NOT NULL,
    device   TEXT    NOT NULL,
    endpoint TEXT    NOT NULL,
    p256dh   TEXT    NOT NULL,
    auth     TEXT    NOT NULL,
    created  INTEGER NOT NULL,
    service  TEXT    NOT NULL DEFAULT ''
) WITHOUT ROWID;
CREATE INDEX push_subscription_user ON push_subscription (user);

-- Notifications that a push service has not accepted yet. about is the user in the alert.
-- Each subscription has two queues, told apart by sos.
CREATE TABLE push_message (
    id           INTEGER PRIMARY KEY AUTOINCREMENT,
    subscription TEXT    NOT NULL,
    about        INTEGER NOT NULL,
    body         TEXT    NOT NULL,
    at           INTEGER NOT NULL,
    tries        INTEGER NOT NULL DEFAULT 0,
    due          INTEGER NOT NULL DEFAULT 0,
    sos          INTEGER NOT NULL DEFAULT 0
);
CREATE INDEX push_message_due ON push_message (sos, due);
CREATE INDEX push_message_subscription ON push_message (subscription, sos, id);
CREATE INDEX push_message_about ON push_message (about);

-- +goose StatementBegin
CREATE TRIGGER push_subscription_deleted AFTER DELETE ON push_subscription BEGIN
    DELETE FROM push_message WHERE subscription = old.id;
END;
-- +goose StatementEnd

-- A trigger covers every way in which a key is deleted.
-- +goose StatementBegin
CREATE TRIGGER push_key_deleted AFTER DELETE ON device_key BEGIN
    DELETE FROM push_subscription WHERE user = old.user AND device = old.device;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER push_key_deleted;
DROP TABLE push_message;
DROP TABLE push_subscription;
