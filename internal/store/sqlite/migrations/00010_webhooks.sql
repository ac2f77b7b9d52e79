-- +goose Up

-- Who is near whom by what webhooks were told last. n counts the transitions of a pair.
CREATE TABLE told (
    user     INTEGER NOT NULL,
    friend   INTEGER NOT NULL,
    n        INTEGER NOT NULL,
    near     INTEGER NOT NULL CHECK (near IN (0, 1)),
    distance REAL    NOT NULL,
    at       INTEGER NOT NULL,
    PRIMARY KEY (user, friend)
) WITHOUT ROWID;
CREATE INDEX told_friend ON told (friend);
CREATE INDEX told_near ON told (user, friend) WHERE near;

-- The greatest n of pairs that were erased: a new pair goes on from there.
INSERT INTO counter (name, value) VALUES ('told', 0);

CREATE TABLE webhook (
    id            INTEGER PRIMARY KEY AUTOINCREMENT,
    name          TEXT    NOT NULL UNIQUE,
    waiting       INTEGER NOT NULL DEFAULT 0, -- rows of event
    -- It is to be sent what was told before resync_at, and has been up to this pair; NULL =
    -- of all pairs.
    resync_at     INTEGER NOT NULL,
    resync_user   INTEGER DEFAULT 0,
    resync_friend INTEGER DEFAULT 0
);

-- Events that a webhook has not taken yet. due is NULL while an earlier one of the pair
-- waits.
CREATE TABLE event (
    id          INTEGER PRIMARY KEY AUTOINCREMENT,
    webhook     INTEGER NOT NULL,
    user        INTEGER NOT NULL,
    friend      INTEGER NOT NULL,
    user_name   TEXT    NOT NULL,
    friend_name TEXT    NOT NULL,
    message     BLOB    NOT NULL,
    n           INTEGER NOT NULL,
    near        INTEGER NOT NULL,
    distance    REAL    NOT NULL,
    at          INTEGER NOT NULL,
    tries       INTEGER NOT NULL DEFAULT 0,
    due         INTEGER
);
CREATE INDEX event_pair ON event (user, friend, webhook, id);
CREATE INDEX event_due ON event (webhook, due) WHERE due IS NOT NULL;

-- +goose StatementBegin
CREATE TRIGGER event_comes AFTER INSERT ON event BEGIN
    UPDATE webhook SET waiting = waiting + 1 WHERE id = new.webhook;
END;
-- +goose StatementEnd
-- +goose StatementBegin
CREATE TRIGGER event_goes AFTER DELETE ON event BEGIN
    UPDATE webhook SET waiting = waiting - 1 WHERE id = old.webhook;
END;
-- +goose StatementEnd

-- +goose Down
DROP TABLE event;
DROP TABLE webhook;
DROP TABLE told;
DELETE FROM counter WHERE name = 'told';
