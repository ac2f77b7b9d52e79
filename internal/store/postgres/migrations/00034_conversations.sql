-- +goose Up
-- Oldest release: 0.9

-- The columns are described in the SQLite migration of the same name. The foreign keys cover
-- erasures by release 0.9.
CREATE TABLE conversation (
    id       text COLLATE "C" PRIMARY KEY,
    "user"   bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    other    bigint NOT NULL,
    partner  bigint REFERENCES "user" (id) ON DELETE CASCADE,
    twin     text COLLATE "C" NOT NULL,
    handle   text COLLATE "C" NOT NULL,
    sent     smallint NOT NULL,
    listed   smallint NOT NULL,
    accepted smallint NOT NULL,
    name     text COLLATE "C" NOT NULL,
    card     text COLLATE "C" NOT NULL,
    messages text COLLATE "C" NOT NULL,
    ordinal  bigint NOT NULL,
    expires  bigint NOT NULL
);
CREATE INDEX conversation_list ON conversation ("user", ordinal);
CREATE INDEX conversation_pair ON conversation ("user", other);
CREATE INDEX conversation_partner ON conversation (partner) WHERE partner IS NOT NULL;
CREATE INDEX conversation_expires ON conversation (expires);

ALTER TABLE request ADD COLUMN recorded smallint NOT NULL DEFAULT 0;

CREATE TABLE match_share (
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    friend bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    until  bigint NOT NULL,
    PRIMARY KEY ("user", friend)
);
CREATE INDEX match_share_friend ON match_share (friend);
CREATE INDEX match_share_until ON match_share (until);

CREATE TABLE member_pool (
    "user" bigint PRIMARY KEY REFERENCES "user" (id) ON DELETE CASCADE,
    pools  text COLLATE "C" NOT NULL
);

CREATE TABLE report (
    id      text COLLATE "C" PRIMARY KEY,
    created bigint NOT NULL
);
CREATE INDEX report_created ON report (created, id);

CREATE TABLE report_party (
    report   text COLLATE "C" NOT NULL REFERENCES report (id) ON DELETE CASCADE,
    reported smallint NOT NULL,
    "user"   bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    texts    text COLLATE "C" NOT NULL,
    PRIMARY KEY (report, reported)
);
CREATE INDEX report_party_user ON report_party ("user");
