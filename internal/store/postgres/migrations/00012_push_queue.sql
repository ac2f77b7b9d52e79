-- +goose Up

-- This takes the strongest lock first: raising a lock could deadlock with running nodes.
DROP INDEX push_message_due;
CREATE INDEX push_message_age ON push_message (sos, at);

-- The columns are described in the SQLite migration of the same name. Claims step over dead
-- index entries, so vacuum must not wait for a fraction of a large backlog.
CREATE TABLE push_queue (
    subscription text COLLATE "C" NOT NULL,
    sos          bigint NOT NULL,
    service      text COLLATE "C" NOT NULL,
    head         bigint NOT NULL,
    tries        bigint NOT NULL,
    due          bigint NOT NULL,
    sender       bigint NOT NULL DEFAULT 0,
    PRIMARY KEY (subscription, sos)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000, vacuum_index_cleanup = on, vacuum_truncate = false);

INSERT INTO push_queue (subscription, sos, service, head, tries, due)
SELECT DISTINCT ON (m.subscription, m.sos) m.subscription, m.sos, s.service, m.id, m.tries, m.due
FROM push_message m JOIN push_subscription s ON s.id = m.subscription ORDER BY m.subscription, m.sos, m.id;

CREATE INDEX push_queue_due ON push_queue (sos, due, service, tries, head);

-- The triggers also cover nodes of an earlier release. Both lock the queue's row, so that a
-- queue is not deleted as empty while another transaction adds to it. DO UPDATE locks the
-- row even if its condition is false.
-- +goose StatementBegin
CREATE FUNCTION open_push_queues() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO push_queue (subscription, sos, service, head, tries, due)
    SELECT DISTINCT ON (subscription, sos) subscription, sos, (SELECT service FROM push_subscription WHERE id = m.subscription), id, tries, due
    FROM added m ORDER BY subscription, sos, id
    ON CONFLICT (subscription, sos) DO UPDATE SET head = excluded.head WHERE false;
    RETURN NULL;
END
$$;
-- +goose StatementEnd
CREATE TRIGGER push_message_added AFTER INSERT ON push_message REFERENCING NEW TABLE AS added
    FOR EACH STATEMENT EXECUTE FUNCTION open_push_queues();

-- "+ 0" and BETWEEN exclude the wrong indexes, which look as cheap while the tables are empty.
-- +goose StatementBegin
CREATE FUNCTION advance_push_queue() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    successor record;
BEGIN
    PERFORM FROM push_queue WHERE subscription = OLD.subscription AND sos + 0 = OLD.sos FOR UPDATE;
    SELECT id, tries INTO successor FROM push_message
    WHERE subscription = OLD.subscription AND sos BETWEEN OLD.sos AND OLD.sos ORDER BY sos, id LIMIT 1;
    IF FOUND THEN
        UPDATE push_queue SET head = successor.id, tries = successor.tries, due = CASE sender WHEN 0 THEN 0 ELSE due END
        WHERE subscription = OLD.subscription AND sos + 0 = OLD.sos AND head <> successor.id;
    ELSE
        DELETE FROM push_queue WHERE subscription = OLD.subscription AND sos + 0 = OLD.sos;
    END IF;
    RETURN NULL;
END
$$;
-- +goose StatementEnd
CREATE TRIGGER push_message_deleted AFTER DELETE ON push_message FOR EACH ROW EXECUTE FUNCTION advance_push_queue();
