-- +goose Up
-- Oldest release: 0.7

-- Transactions that share the accounts lock commit in the order of their revisions. The sequence
-- has the last revision that one of them has reserved. It may fall behind, since the holders of the
-- exclusive lock raise only the counter.
CREATE SEQUENCE rev_reserved;

-- reserve_revs returns the revision before the caller's n. Until its transaction ends, the caller
-- holds an advisory lock on the last of them. The session's lock never outlives the call, so a
-- transaction pooler may be used.
-- +goose StatementBegin
CREATE FUNCTION reserve_revs(n bigint) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    base bigint;
BEGIN
    PERFORM pg_advisory_lock('rev_reserved'::regclass::integer, 0);
    base := greatest(pg_sequence_last_value('rev_reserved'), (SELECT value FROM counter WHERE name = 'rev'));
    PERFORM pg_advisory_xact_lock('counter'::regclass::integer, setval('rev_reserved', base + n)::bit(32)::integer);
    PERFORM pg_advisory_unlock('rev_reserved'::regclass::integer, 0);
    RETURN base;
EXCEPTION WHEN OTHERS OR query_canceled THEN
    PERFORM pg_advisory_unlock('rev_reserved'::regclass::integer, 0);
    RAISE;
END $$;
-- +goose StatementEnd

-- await_turn waits for the earlier reservations, and raises the counter past the caller's. The
-- conditions on the counter refuse a commit out of order even if the locks were to fail.
-- +goose StatementBegin
CREATE FUNCTION await_turn(base bigint, n bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock_shared('counter'::regclass::integer, base::bit(32)::integer);
    UPDATE counter SET value = base + n WHERE name = 'rev' AND value = base;
    IF FOUND THEN
        RETURN;
    END IF;
    -- The previous reservation has ended without its turn, so earlier ones may still be running.
    PERFORM pg_advisory_xact_lock_shared(classid::integer, objid::integer) FROM pg_locks
    WHERE locktype = 'advisory' AND classid = 'counter'::regclass AND mode = 'ExclusiveLock' AND objsubid = 2
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        AND (base - objid::bigint)::bit(32)::integer > 0;
    UPDATE counter SET value = base + n WHERE name = 'rev' AND value <= base;
    IF NOT FOUND THEN
        RAISE serialization_failure USING MESSAGE = 'a later revision has been committed';
    END IF;
END $$;
-- +goose StatementEnd

-- Changes of webhook.waiting that found its row locked. The next change that does not adds them.
CREATE TABLE event_count (
    webhook bigint NOT NULL,
    id      bigint GENERATED ALWAYS AS IDENTITY,
    n       bigint NOT NULL,
    PRIMARY KEY (webhook, id)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, vacuum_truncate = false);

-- The startup check knows only sequences that belong to a table, which must have the same owner.
ALTER SEQUENCE rev_reserved OWNED BY event_count.n;

-- +goose StatementBegin
CREATE OR REPLACE FUNCTION count_events() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
DECLARE
    c record;
BEGIN
    FOR c IN SELECT webhook, count(*) * CASE TG_OP WHEN 'INSERT' THEN 1 ELSE -1 END AS n FROM changed GROUP BY 1 LOOP
        PERFORM FROM webhook WHERE id = c.webhook FOR NO KEY UPDATE SKIP LOCKED;
        IF FOUND THEN
            WITH taken AS (DELETE FROM event_count WHERE webhook = c.webhook RETURNING n)
            UPDATE webhook SET waiting = waiting + c.n + (SELECT coalesce(sum(n), 0) FROM taken) WHERE id = c.webhook;
        ELSE
            INSERT INTO event_count (webhook, n) SELECT id, c.n FROM webhook WHERE id = c.webhook;
        END IF;
    END LOOP;
    RETURN NULL;
END $$;
-- +goose StatementEnd
