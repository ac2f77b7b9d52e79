-- +goose Up

DROP INDEX push_message_due;
CREATE INDEX push_message_age ON push_message (sos, at);

-- One row for each queue that has messages. Triggers maintain the rows and their first message.
CREATE TABLE push_queue (
    subscription TEXT    NOT NULL,
    sos          INTEGER NOT NULL,
    service      TEXT    NOT NULL,
    head         INTEGER NOT NULL,           -- the id of the first message
    tries        INTEGER NOT NULL,           -- of that message
    due          INTEGER NOT NULL,           -- the time of the retry, or the end of the claim; 0 = ready
    sender       INTEGER NOT NULL DEFAULT 0, -- who claimed it last; 0 = the outcome is stored
    PRIMARY KEY (subscription, sos)
) WITHOUT ROWID;

INSERT INTO push_queue (subscription, sos, service, head, tries, due)
SELECT m.subscription, m.sos, s.service, m.id, m.tries, m.due FROM push_message m JOIN push_subscription s ON s.id = m.subscription
WHERE m.id IN (SELECT min(id) FROM push_message GROUP BY subscription, sos);

CREATE INDEX push_queue_due ON push_queue (sos, due, service, tries, head);

-- +goose StatementBegin
CREATE TRIGGER push_message_added AFTER INSERT ON push_message BEGIN
    INSERT INTO push_queue (subscription, sos, service, head, tries, due)
    SELECT id, new.sos, service, new.id, new.tries, new.due FROM push_subscription WHERE id = new.subscription
    ON CONFLICT DO NOTHING;
END;
-- +goose StatementEnd

-- A claim outlasts its message, because the request may still be running.
-- +goose StatementBegin
CREATE TRIGGER push_message_deleted AFTER DELETE ON push_message BEGIN
    DELETE FROM push_queue WHERE subscription = old.subscription AND sos = old.sos
        AND NOT EXISTS (SELECT 1 FROM push_message WHERE subscription = old.subscription AND sos = old.sos);
    UPDATE push_queue SET due = CASE sender WHEN 0 THEN 0 ELSE due END,
        (head, tries) = (SELECT id, tries FROM push_message WHERE subscription = old.subscription AND sos = old.sos ORDER BY id LIMIT 1)
    WHERE subscription = old.subscription AND sos = old.sos AND head = old.id;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER push_message_deleted;
DROP TRIGGER push_message_added;
DROP TABLE push_queue;
DROP INDEX push_message_age;
CREATE INDEX push_message_due ON push_message (sos, due);
