-- +goose Up
-- Oldest release: 0.11

-- Rows of releases before 0.11 get the form that later releases write. 2592000000 ms is the
-- time for which a greeting is kept.

-- A greeting through release 0.5 has only its request.
INSERT INTO greeting (asker, asked, state, expires) SELECT asker, asked, 1, unixepoch() * 1000 + 2592000000 FROM request r
    WHERE stranger <> 0 AND NOT EXISTS (SELECT 1 FROM greeting g WHERE g.asker = r.asker AND g.asked = r.asked AND g.state = 1)
    ON CONFLICT (asker, asked) DO UPDATE SET state = 1, name = '', text = '', expires = excluded.expires;

-- A greeting through release 0.9 has no conversation. The sender's side is listed only after an
-- answer, or it would reveal that the greeting was delivered. An id has no digit 0, 1, 8 or 9.
WITH unrecorded AS MATERIALIZED (
    SELECT r.id AS request, r.asker, r.asked, g.name, g.text, g.expires - 2592000000 AS ts,
        's~' || replace(replace(replace(replace(hex(randomblob(13)), '0', 'G'), '1', 'H'), '8', 'I'), '9', 'J') AS sent_id,
        's~' || replace(replace(replace(replace(hex(randomblob(13)), '0', 'G'), '1', 'H'), '8', 'I'), '9', 'J') AS received_id
    FROM request r JOIN greeting g USING (asker, asked)
    WHERE r.stranger <> 0 AND r.recorded = 0 AND NOT EXISTS (SELECT 1 FROM conversation c JOIN conversation t ON t.id = c.twin AND t.twin = c.id
        WHERE c.user = r.asker AND c.other = r.asked AND c.sent = 1 AND c.accepted = 0 AND c.expires > unixepoch() * 1000)
), side (request, id, user, other, partner, twin, sent, name, message) AS (
    SELECT request, sent_id, asker, asked, NULL, received_id, 1, '', json_object('Mine', json('true'), 'Text', text, 'TS', ts) FROM unrecorded
    UNION ALL SELECT request, received_id, asked, asker, asker, sent_id, 0, name, json_object('Text', text, 'TS', ts) FROM unrecorded
)
INSERT INTO conversation (id, user, other, partner, twin, handle, sent, listed, accepted, name, card, messages, ordinal, expires)
    SELECT id, user, other, partner, twin, '', sent, 1 - sent, 0, name, '', '[' || message || ']',
        max(coalesce((SELECT max(ordinal) FROM conversation c WHERE c.user = side.user), 0), unixepoch() * 1000)
            + row_number() OVER (PARTITION BY user ORDER BY request),
        unixepoch() * 1000 + 2592000000
    FROM side;
UPDATE request SET recorded = 1 WHERE stranger <> 0 AND recorded = 0;

-- Release 0.6 keeps a replaced profile only in the row of its successor.
INSERT INTO former_profile (user, last, name, card, pool) SELECT user, chosen, was_name, was_card, was_pool FROM meeting
    WHERE chosen <> 0 AND until <> 0 AND (was_name, was_card, was_pool) <> (name, card, pool) ON CONFLICT DO NOTHING;

-- Release 0.7 records an owner's own hide beside the preset one, which then does not count.
DELETE FROM choice WHERE key = 'preset hide'
    AND (user, subject) IN (SELECT s.user, 'position 0 ' || r.public FROM stay s JOIN room r ON r.id = s.room WHERE s.hidden = 1)
    AND EXISTS (SELECT 1 FROM choice own WHERE own.user = choice.user AND own.subject = choice.subject AND own.key <> 'preset hide');

-- Release 0.8 gives regions the names of their places, and iOS monitors only one region of each name.
-- The next report renews them.
UPDATE tracker_region SET renewed = 0 WHERE state NOT LIKE '%"numbered":true%'
    AND (SELECT count(DISTINCT name) < count(*) FROM geofence g WHERE g.user = tracker_region.user);

-- Release 0.6 deletes history without its arrivals, and nothing records which. A fix can be a minute
-- ahead. The trigger outdated_node_runs stays, because release 0.11 does not start without it.
DELETE FROM arrival WHERE ts < (SELECT value / 1000 + 60000 FROM counter WHERE name = 'outdated-until');
DELETE FROM counter WHERE name = 'outdated-until';

-- The value of made at which the row ended an SOS that was not on. It counts only while the two
-- are equal, so a later end through release 0.11 cancels it.
ALTER TABLE choice ADD COLUMN idle_at INTEGER NOT NULL DEFAULT 0;

-- +goose Down
-- Earlier releases read the converted rows.
ALTER TABLE choice DROP COLUMN idle_at;
