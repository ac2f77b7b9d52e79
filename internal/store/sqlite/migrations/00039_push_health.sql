-- +goose Up
-- Oldest release: 0.7

-- Each renewal overwrites created, so began keeps its first value; 0 = created has it.
ALTER TABLE push_subscription ADD COLUMN began INTEGER NOT NULL DEFAULT 0;
-- The first failed attempt since the last accepted message or renewal; 0 = none.
ALTER TABLE push_subscription ADD COLUMN failing_since INTEGER NOT NULL DEFAULT 0;
-- The HTTP status of the last failed attempt; 0 = no response.
ALTER TABLE push_subscription ADD COLUMN failing_status INTEGER NOT NULL DEFAULT 0;

-- What all nodes may still send to a push service. See notify.Allowance.
CREATE TABLE push_allowance (
    service    TEXT PRIMARY KEY,
    paused     INTEGER NOT NULL DEFAULT 0,
    refilled   INTEGER NOT NULL DEFAULT 0,
    last_retry INTEGER NOT NULL DEFAULT 0,
    day        INTEGER NOT NULL DEFAULT 0,
    sent       INTEGER NOT NULL DEFAULT 0
) WITHOUT ROWID;

-- The browsers that subscribed an ntfy topic before the one in push_subscription.device did.
CREATE TABLE push_browser (
    subscription TEXT NOT NULL,
    device       TEXT NOT NULL,
    PRIMARY KEY (subscription, device)
) WITHOUT ROWID;

-- Triggers also cover the changes that release 0.7 makes.
-- +goose StatementBegin
CREATE TRIGGER push_topic_renewed AFTER UPDATE OF device ON push_subscription
WHEN old.device NOT IN ('', new.device) AND old.service LIKE '%.ntfy.invalid' BEGIN
    INSERT INTO push_browser SELECT old.id, old.device
    WHERE NOT EXISTS (SELECT 1 FROM push_browser WHERE subscription = old.id AND device = old.device);
END;
-- +goose StatementEnd

-- This passes a topic to another of its browsers before push_key_deleted would delete it.
-- +goose StatementBegin
CREATE TRIGGER push_key_deleting BEFORE DELETE ON device_key BEGIN
    UPDATE push_subscription SET device = coalesce(
        (SELECT min(b.device) FROM push_browser b WHERE b.subscription = push_subscription.id AND b.device <> old.device), device)
    WHERE user = old.user AND device = old.device;
    DELETE FROM push_browser WHERE device = old.device AND subscription IN (SELECT id FROM push_subscription WHERE user = old.user);
END;
-- +goose StatementEnd

-- +goose StatementBegin
CREATE TRIGGER push_topic_deleted AFTER DELETE ON push_subscription BEGIN
    DELETE FROM push_browser WHERE subscription = old.id;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER push_topic_deleted;
DROP TRIGGER push_key_deleting;
DROP TRIGGER push_topic_renewed;
DROP TABLE push_browser;
DROP TABLE push_allowance;
ALTER TABLE push_subscription DROP COLUMN failing_status;
ALTER TABLE push_subscription DROP COLUMN failing_since;
ALTER TABLE push_subscription DROP COLUMN began;
