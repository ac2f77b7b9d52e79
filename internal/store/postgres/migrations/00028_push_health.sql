-- +goose Up
-- Oldest release: 0.7

-- Running nodes lock a key before its subscriptions, so this takes the locks in the same order.
LOCK TABLE device_key IN SHARE ROW EXCLUSIVE MODE;

-- The columns and triggers are described in the SQLite migration of the same name.
ALTER TABLE push_subscription ADD COLUMN began bigint NOT NULL DEFAULT 0,
    ADD COLUMN failing_since bigint NOT NULL DEFAULT 0, ADD COLUMN failing_status bigint NOT NULL DEFAULT 0;

CREATE TABLE push_allowance (
    service    text COLLATE "C" PRIMARY KEY,
    paused     bigint NOT NULL DEFAULT 0,
    refilled   bigint NOT NULL DEFAULT 0,
    last_retry bigint NOT NULL DEFAULT 0,
    day        bigint NOT NULL DEFAULT 0,
    sent       bigint NOT NULL DEFAULT 0
);

CREATE TABLE push_browser (
    subscription text COLLATE "C" NOT NULL REFERENCES push_subscription (id) ON DELETE CASCADE,
    device       text COLLATE "C" NOT NULL,
    PRIMARY KEY (subscription, device)
);

-- +goose StatementBegin
CREATE FUNCTION keep_push_browser() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO push_browser VALUES (OLD.id, OLD.device) ON CONFLICT DO NOTHING;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER push_topic_renewed AFTER UPDATE OF device ON push_subscription FOR EACH ROW
    WHEN (OLD.device NOT IN ('', NEW.device) AND OLD.service LIKE '%.ntfy.invalid') EXECUTE FUNCTION keep_push_browser();

-- +goose StatementBegin
CREATE FUNCTION pass_on_push_topics() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    UPDATE push_subscription s SET device = coalesce(
        (SELECT min(b.device) FROM push_browser b WHERE b.subscription = s.id AND b.device <> OLD.device), s.device)
    WHERE s."user" = OLD."user" AND s.device = OLD.device AND s.service LIKE '%.ntfy.invalid';
    DELETE FROM push_browser WHERE device = OLD.device AND subscription = ANY (ARRAY(SELECT id FROM push_subscription WHERE "user" = OLD."user"));
    RETURN OLD;
END $$;
-- +goose StatementEnd
CREATE TRIGGER push_key_deleting BEFORE DELETE ON device_key FOR EACH ROW EXECUTE FUNCTION pass_on_push_topics();
