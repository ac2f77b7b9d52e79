-- +goose Up

-- The columns are described in the SQLite migration of the same name.
ALTER TABLE "user" ADD COLUMN hidden_seen bigint NOT NULL DEFAULT 0, ADD COLUMN shown_since bigint NOT NULL DEFAULT 0;
ALTER TABLE lease ADD COLUMN own_expires bigint NOT NULL DEFAULT 0, ADD COLUMN old_expires bigint NOT NULL DEFAULT 0;
CREATE INDEX user_restricted ON "user" (id) WHERE (mode | until | suspended) <> 0;

-- The three tables below are derived from friendship and sos; see docs/design/store.md.
-- Triggers maintain them, and so cover the writes of nodes that predate them.

-- entries has the format of sqlstore.parseFriends. It includes the user's changes up to version.
-- friends is the number of entries.
CREATE TABLE friend_list (
    "user"  bigint PRIMARY KEY REFERENCES "user" (id) ON DELETE CASCADE,
    version bigint NOT NULL,
    entries text COLLATE "C" NOT NULL,
    friends integer GENERATED ALWAYS AS (octet_length(entries) - octet_length(replace(entries, ',', '')) + (entries <> '')::integer) STORED
);
ALTER TABLE friend_list ALTER entries SET STORAGE EXTERNAL;

-- A friendship that has changed since the user's list was written. Writers of friendship hold
-- the accounts lock, so versions are in commit order.
CREATE TABLE friend_pending (
    "user"  bigint NOT NULL,
    friend  bigint NOT NULL,
    version bigint GENERATED ALWAYS AS IDENTITY,
    PRIMARY KEY ("user", version)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);

-- The user is a friend of caller, whose SOS is on.
CREATE TABLE sos_friend (
    "user" bigint NOT NULL,
    caller bigint NOT NULL REFERENCES sos ("user") ON DELETE CASCADE,
    PRIMARY KEY ("user", caller)
);
CREATE INDEX sos_friend_caller ON sos_friend (caller);
INSERT INTO sos_friend SELECT f.friend, s."user" FROM sos s JOIN friendship f ON f."user" = s."user";

-- The users up to the one in this row still need a list.
INSERT INTO counter (name, value) SELECT 'unlisted', max(id) FROM "user" HAVING count(*) > 0;

-- friend_entry returns the entry of one friend in a user's list, from the table.
-- +goose StatementBegin
CREATE FUNCTION friend_entry(owner bigint, other bigint) RETURNS SETOF text LANGUAGE sql STABLE AS $$
    SELECT concat_ws(' ', u.public, f.friend, f.rev,
        CASE WHEN f.began IS NOT NULL OR (f.mode | f.until | f.then_mode | t.mode | t.until | t.then_mode | t.seen) <> 0
            THEN concat_ws(' ', f.mode, f.until, f.then_mode, f.their_mode, f.their_until, f.their_then,
                coalesce(f.began, f.rev), f.area_rev, f.exact_rev, t.area_rev, t.exact_rev, t.seen) END, t.since)
    FROM friendship f JOIN friendship t ON t."user" = other AND t.friend = owner JOIN "user" u ON u.id = other
    WHERE f."user" = owner AND f.friend = other
$$;
-- +goose StatementEnd

-- friend_entries returns the user's list with its pending changes, as of the caller's snapshot.
-- Its plans outlive the statistics, also behind a pooler, so they must use the indexes.
-- +goose StatementBegin
CREATE FUNCTION friend_entries(owner bigint) RETURNS text LANGUAGE plpgsql STABLE SET plan_cache_mode = force_generic_plan SET enable_seqscan = off AS $$
DECLARE
    stored  text := (SELECT entries FROM friend_list WHERE "user" = owner);
    changed bigint[];
BEGIN
    IF stored IS NULL THEN
        changed := ARRAY(SELECT friend FROM friendship WHERE "user" = owner ORDER BY friend);
    ELSE
        changed := ARRAY(SELECT DISTINCT friend FROM friend_pending WHERE "user" = owner);
        IF changed = '{}' THEN
            RETURN stored;
        END IF;
    END IF;
    RETURN (SELECT coalesce(string_agg(entry, ',' ORDER BY id), '') FROM (
        SELECT * FROM (SELECT split_part(entry, ' ', 2)::bigint AS id, entry FROM string_to_table(stored, ',') entry) old
        WHERE id NOT IN (SELECT unnest(changed))
        UNION ALL SELECT id, (SELECT * FROM friend_entry(owner, id)) FROM unnest(changed) id) merged);
END $$;
-- +goose StatementEnd

-- +goose StatementBegin
CREATE FUNCTION note_friendships() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM changed) THEN -- an upsert fires two triggers
        RETURN NULL;
    END IF;
    INSERT INTO friend_pending ("user", friend) SELECT "user", friend FROM changed UNION SELECT friend, "user" FROM changed;
    IF TG_OP = 'INSERT' THEN
        INSERT INTO sos_friend SELECT c."user", c.friend FROM changed c WHERE (SELECT true FROM sos WHERE "user" = c.friend) ON CONFLICT DO NOTHING;
    ELSIF TG_OP = 'DELETE' THEN
        DELETE FROM sos_friend WHERE ctid = ANY (ARRAY(SELECT (SELECT ctid FROM sos_friend WHERE "user" = c."user" AND caller = c.friend) FROM changed c));
    END IF;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER friendship_inserted AFTER INSERT ON friendship REFERENCING NEW TABLE AS changed EXECUTE FUNCTION note_friendships();
CREATE TRIGGER friendship_updated AFTER UPDATE ON friendship REFERENCING NEW TABLE AS changed EXECUTE FUNCTION note_friendships();
CREATE TRIGGER friendship_deleted AFTER DELETE ON friendship REFERENCING OLD TABLE AS changed EXECUTE FUNCTION note_friendships();

-- +goose StatementBegin
CREATE FUNCTION note_sos() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    INSERT INTO sos_friend SELECT split_part(entry, ' ', 2)::bigint, NEW."user" FROM string_to_table(friend_entries(NEW."user"), ',') entry
    ON CONFLICT DO NOTHING;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER sos_inserted AFTER INSERT ON sos FOR EACH ROW EXECUTE FUNCTION note_sos();
