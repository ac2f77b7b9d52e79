-- +goose Up
-- Oldest release: 0.11

-- The changes are described in the SQLite migration of the same name.
INSERT INTO greeting (asker, asked, state, expires) SELECT asker, asked, 1, extract(epoch FROM now())::bigint * 1000 + 2592000000 FROM request r
    WHERE stranger <> 0 AND NOT EXISTS (SELECT FROM greeting g WHERE g.asker = r.asker AND g.asked = r.asked AND g.state = 1)
    ON CONFLICT (asker, asked) DO UPDATE SET state = 1, name = '', text = '', expires = excluded.expires;

WITH clock (millis) AS (
    SELECT extract(epoch FROM now())::bigint * 1000
), marked AS (
    UPDATE request SET recorded = 1 WHERE stranger <> 0 AND recorded = 0 RETURNING id, asker, asked
), unrecorded AS MATERIALIZED (
    SELECT r.id AS request, r.asker, r.asked, g.name, g.text, g.expires - 2592000000 AS ts,
        's~' || translate(upper(left(encode(sha256(uuid_send(gen_random_uuid())), 'hex'), 26) COLLATE "C"), '0189', 'GHIJ') AS sent_id,
        's~' || translate(upper(left(encode(sha256(uuid_send(gen_random_uuid())), 'hex'), 26) COLLATE "C"), '0189', 'GHIJ') AS received_id
    FROM marked r JOIN greeting g USING (asker, asked)
    WHERE NOT EXISTS (SELECT FROM conversation c JOIN conversation t ON t.id = c.twin AND t.twin = c.id
        WHERE c."user" = r.asker AND c.other = r.asked AND c.sent = 1 AND c.accepted = 0 AND c.expires > (TABLE clock))
), side (request, id, "user", other, partner, twin, sent, name, message) AS (
    SELECT request, sent_id, asker, asked, NULL, received_id, 1, '', json_build_object('Mine', true, 'Text', text, 'TS', ts) FROM unrecorded
    UNION ALL SELECT request, received_id, asked, asker, asker, sent_id, 0, name, json_build_object('Text', text, 'TS', ts) FROM unrecorded
)
INSERT INTO conversation (id, "user", other, partner, twin, handle, sent, listed, accepted, name, card, messages, ordinal, expires)
    SELECT id, "user", other, partner, twin, '', sent, 1 - sent, 0, name, '', json_build_array(message)::text,
        greatest((SELECT max(ordinal) FROM conversation c WHERE c."user" = side."user"), millis) + row_number() OVER (PARTITION BY "user" ORDER BY request),
        millis + 2592000000
    FROM side, clock;

INSERT INTO former_profile ("user", last, name, card, pool) SELECT "user", chosen, was_name, was_card, was_pool FROM meeting
    WHERE chosen <> 0 AND until <> 0 AND (was_name, was_card, was_pool) <> (name, card, pool) ON CONFLICT DO NOTHING;

-- The subquery makes it look up the choices of each hidden peer, instead of reading all.
DELETE FROM choice WHERE ctid = ANY (ARRAY(SELECT preset.ctid FROM stay s JOIN room r ON r.id = s.room,
        LATERAL (SELECT ctid, subject FROM choice WHERE "user" = s."user" AND subject = 'position 0 ' || r.public AND key = 'preset hide' OFFSET 0) preset
    WHERE s.hidden = 1 AND (SELECT count(*) FROM choice WHERE "user" = s."user" AND subject = preset.subject AND key <> 'preset hide') > 0));

UPDATE tracker_region SET renewed = 0 WHERE state NOT LIKE '%"numbered":true%'
    AND (SELECT count(DISTINCT name) < count(*) FROM geofence g WHERE g."user" = tracker_region."user");

-- Without the counter, EXISTS keeps it from reading the table.
WITH outdated AS (DELETE FROM counter WHERE name = 'outdated-until' RETURNING value)
DELETE FROM arrival WHERE EXISTS (TABLE outdated) AND ts < (SELECT value / 1000 + 60000 FROM outdated);

-- This comes last, because its lock stops readers until the commit.
ALTER TABLE choice ADD COLUMN idle_at bigint NOT NULL DEFAULT 0;
