-- It counts the violations. Unlike a table, it outlasts their rollback.
CREATE SEQUENCE missing_locks;

-- name_lock repeats the store's hash of a unique name, which is FNV-1a.
CREATE FUNCTION name_lock(name text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    bytes bytea := convert_to(name, 'UTF8');
    hash  bigint := 2166136261;
BEGIN
    FOR i IN 0 .. length(bytes) - 1 LOOP
        hash := ((hash # get_byte(bytes, i)) * 16777619) & 4294967295;
    END LOOP;
    RETURN 'name ' || hash % (1 << 29);
END $$;

-- held_locks names the advisory locks of the transaction. It has its turn once it has begun to
-- wait for it, and no earlier reservation is left.
CREATE FUNCTION held_locks() RETURNS text[] LANGUAGE plpgsql AS $$
BEGIN
    RETURN ARRAY(
        WITH locks AS MATERIALIZED (
            SELECT classid = 'counter'::regclass AS reservation, objid::integer::bigint AS key, mode = 'ExclusiveLock' AS alone, pid = pg_backend_pid() AS own
            FROM pg_locks WHERE locktype = 'advisory' AND granted AND classid IN ('counter'::regclass::oid, current_schema()::regnamespace::oid)
                AND database = (SELECT oid FROM pg_database WHERE datname = current_database())) -- copies of the template have the same ids
        SELECT CASE
            WHEN key = 4 THEN CASE WHEN alone THEN 'exclusive accounts' ELSE 'shared accounts' END
            WHEN key >= 5 AND alone THEN 'user ' || key - 5
            WHEN key <= -16 - (1 << 29) AND alone THEN 'name ' || -16 - (1 << 29) - key
            WHEN key <= -16 AND alone THEN 'room ' || -16 - key
            ELSE 'other' END
        FROM locks WHERE own AND NOT reservation
        UNION ALL SELECT 'turn' FROM locks mine WHERE own AND reservation AND alone
            AND EXISTS (SELECT FROM locks WHERE own AND reservation AND NOT alone)
            AND NOT EXISTS (SELECT FROM locks WHERE reservation AND alone AND (mine.key - key)::bit(32)::integer > 0));
END $$;

-- check_owners runs its argument, a query for the locks that the written rows need and $1 lacks.
CREATE FUNCTION check_owners() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    created_rooms text := coalesce(current_setting('pgtest.created_rooms', true), '');
    held          text[];
    missing       text;
BEGIN
    IF TG_OP = 'INSERT' THEN
        PERFORM FROM new_rows LIMIT 1;
    ELSE
        PERFORM FROM old_rows LIMIT 1;
    END IF;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;
    held := held_locks() || string_to_array('none' || created_rooms, ','); -- NULL <> ALL of an empty array would be true
    IF 'exclusive accounts' = ANY (held) THEN
        RETURN NULL;
    END IF;
    EXECUTE TG_ARGV[0] INTO missing USING held;
    IF missing IS NOT NULL THEN
        PERFORM nextval('missing_locks');
        RAISE '% on % lacks the lock: %', TG_OP, TG_TABLE_NAME, missing;
    END IF;
    IF TG_OP = 'INSERT' AND TG_TABLE_NAME = 'room' THEN -- nobody else can see a new room
        PERFORM set_config('pgtest.created_rooms', created_rooms || string_agg(',room ' || id % (1 << 29), ''), true) FROM new_rows;
    END IF;
    RETURN NULL;
END $$;
