-- +goose Up
-- Oldest release: 0.9

-- One user's side of a greeting, with a copy of the messages that this user has sent or received.
-- A sender has a row whether or not the greeting was delivered.
CREATE TABLE conversation (
    id       TEXT NOT NULL PRIMARY KEY,
    user     INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    other    INTEGER NOT NULL, -- an unanswered greeting outlasts its recipient's erasure, which it must not reveal
    partner  INTEGER REFERENCES user (id) ON DELETE CASCADE, -- other, once that user has written or accepted
    twin     TEXT NOT NULL,    -- the id of the other side; messages pass while the two rows name each other
    handle   TEXT NOT NULL,    -- of a sent greeting, as stranger_block.id
    sent     INTEGER NOT NULL,
    listed   INTEGER NOT NULL, -- an unlisted row is kept for reports
    accepted INTEGER NOT NULL,
    name     TEXT NOT NULL,    -- the other user's alias
    card     TEXT NOT NULL,
    messages TEXT NOT NULL,    -- a JSON array
    ordinal  INTEGER NOT NULL, -- orders the user's list
    expires  INTEGER NOT NULL
) STRICT;
CREATE INDEX conversation_list ON conversation (user, ordinal);
CREATE INDEX conversation_pair ON conversation (user, other);
CREATE INDEX conversation_partner ON conversation (partner) WHERE partner IS NOT NULL;
CREATE INDEX conversation_expires ON conversation (expires);

-- The request's greeting has been entered in conversation. Release 0.9 leaves it 0.
ALTER TABLE request ADD COLUMN recorded INTEGER NOT NULL DEFAULT 0;

-- The user's share with friend follows the user's opt-in, while it is the area until this time.
CREATE TABLE match_share (
    user   INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    friend INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    until  INTEGER NOT NULL,
    PRIMARY KEY (user, friend)
) STRICT, WITHOUT ROWID;
CREATE INDEX match_share_friend ON match_share (friend);
CREATE INDEX match_share_until ON match_share (until);

-- The pools that the user's browsers may join, one per line.
CREATE TABLE member_pool (
    user  INTEGER NOT NULL PRIMARY KEY REFERENCES user (id) ON DELETE CASCADE,
    pools TEXT NOT NULL
) STRICT;

CREATE TABLE report (
    id      TEXT NOT NULL PRIMARY KEY,
    created INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX report_created ON report (created, id);

-- What a report contains of one of its two users. An erasure by any release deletes it.
CREATE TABLE report_party (
    report   TEXT NOT NULL REFERENCES report (id) ON DELETE CASCADE,
    reported INTEGER NOT NULL, -- 0: the reporter
    user     INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    texts    TEXT NOT NULL,    -- a JSON object
    PRIMARY KEY (report, reported)
) STRICT;
CREATE INDEX report_party_user ON report_party (user);

-- +goose Down
DROP TABLE report_party;
DROP TABLE report;
DROP TABLE member_pool;
DROP TABLE match_share;
ALTER TABLE request DROP COLUMN recorded;
DROP TABLE conversation;
