-- +goose Up

-- See presence.PushSubscription. id is derived from the endpoint.
CREATE TABLE push_subscription (
    id       TEXT PRIMARY KEY,
    user     INTEGER NOT NULL,
    device   TEXT    NOT NULL,
    endpoint TEXT    NOT NULL,
    p256dh   TEXT    NOT NULL,
    auth     TEXT    NOT NULL,
    created  INTEGER NOT NULL
) WITHOUT ROWID;
CREATE INDEX push_subscription_user ON push_subscription (user);

-- Notifications that a push service has not accepted yet. about is the user whom one concerns.
CREATE TABLE push_message (
    id           INTEGER PRIMARY KEY AUTOINCREMENT,
    subscription TEXT    NOT NULL,
    about        INTEGER NOT NULL,
    body         TEXT    NOT NULL,
    at           INTEGER NOT NULL,
    tries        INTEGER NOT NULL DEFAULT 0,
    due          INTEGER NOT NULL
);
CREATE INDEX push_message_due ON push_message (due);
CREATE INDEX push_message_subscription ON push_message (subscription, id);
CREATE INDEX push_message_about ON push_message (about);

-- +goose Down
DROP TABLE push_message;
DROP TABLE push_subscription;
