-- +goose Up
-- Oldest release: 0.7

-- While an old snapshot is open, every commit leaves a version of the counter 'rev', and a lookup by
-- name visits them all. Their order on disk is arbitrary after a vacuum. A sequence has no versions,
-- so this one records the page that the row last moved to, and in its high 32 bits the page that it
-- left. The second is needed until the move has committed, and if it is rolled back.
CREATE SEQUENCE rev_pages OWNED BY counter.value;

-- A trigger also sees the updates of earlier releases.
-- +goose StatementBegin
CREATE FUNCTION note_rev_page() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    old_page bigint := (OLD.ctid::text::point)[0];
    new_page bigint := (NEW.ctid::text::point)[0];
BEGIN
    IF new_page <> old_page THEN
        PERFORM setval('rev_pages', old_page << 32 | new_page);
    END IF;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER rev_updated AFTER UPDATE ON counter FOR EACH ROW WHEN (NEW.name = 'rev') EXECUTE FUNCTION note_rev_page();

-- rev_row returns the version of the counter that the calling statement sees. A snapshot sees only
-- one, so wrong pages, as after a restore, cost time but cannot change the result.
-- +goose StatementBegin
CREATE FUNCTION rev_row() RETURNS tid LANGUAGE plpgsql STABLE SET enable_seqscan = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    pages   bigint := pg_sequence_last_value('rev_pages');
    page    bigint;
    visible tid;
BEGIN
    IF pages IS NOT NULL THEN
        FOREACH page IN ARRAY ARRAY[pages & 2147483647, pages >> 32] LOOP
            -- The concatenation keeps the planner from choosing the primary key.
            SELECT ctid INTO visible FROM counter
            WHERE ctid > format('(%s,0)', page)::tid AND ctid < format('(%s,65535)', page)::tid AND name || '' = 'rev';
            IF FOUND THEN
                RETURN visible;
            END IF;
        END LOOP;
    END IF;
    RETURN (SELECT ctid FROM counter WHERE name = 'rev');
END $$;
-- +goose StatementEnd

-- These two functions differ from those of migration 29 only in how they find the counter.
-- +goose StatementBegin
CREATE OR REPLACE FUNCTION reserve_revs(n bigint) RETURNS bigint LANGUAGE plpgsql SET enable_seqscan = off AS $$
DECLARE
    base bigint;
BEGIN
    PERFORM pg_advisory_lock('rev_reserved'::regclass::integer, 0);
    base := greatest(pg_sequence_last_value('rev_reserved'), (SELECT value FROM counter WHERE ctid = (SELECT rev_row())));
    PERFORM pg_advisory_xact_lock('counter'::regclass::integer, setval('rev_reserved', base + n)::bit(32)::integer);
    PERFORM pg_advisory_unlock('rev_reserved'::regclass::integer, 0);
    RETURN base;
EXCEPTION WHEN OTHERS OR query_canceled THEN
    PERFORM pg_advisory_unlock('rev_reserved'::regclass::integer, 0);
    RAISE;
END $$;
-- +goose StatementEnd

-- +goose StatementBegin
CREATE OR REPLACE FUNCTION await_turn(base bigint, n bigint) RETURNS void LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    PERFORM pg_advisory_xact_lock_shared('counter'::regclass::integer, base::bit(32)::integer);
    UPDATE counter SET value = base + n WHERE ctid = (SELECT rev_row()) AND value = base;
    IF FOUND THEN
        RETURN;
    END IF;
    -- The previous reservation has ended without its turn, so earlier ones may still be running.
    PERFORM pg_advisory_xact_lock_shared(classid::integer, objid::integer) FROM pg_locks
    WHERE locktype = 'advisory' AND classid = 'counter'::regclass AND mode = 'ExclusiveLock' AND objsubid = 2
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        AND (base - objid::bigint)::bit(32)::integer > 0;
    UPDATE counter SET value = base + n WHERE ctid = (SELECT rev_row()) AND value <= base;
    IF NOT FOUND THEN
        RAISE serialization_failure USING MESSAGE = 'a later revision has been committed';
    END IF;
END $$;
-- +goose StatementEnd
