-- Times are Unix milliseconds, and days count from 1970-01-01 in UTC. A bucket is 4096
-- consecutive user ids. Revisions order commits, deletions and archive objects.

CREATE TABLE history_state (
    id              uuid NOT NULL DEFAULT gen_random_uuid(),
    store           uuid NOT NULL,              -- store_history.store
    open_part       integer NOT NULL DEFAULT 1, -- the partition of history_fresh that takes appends
    opened          timestamptz NOT NULL DEFAULT now(),
    closed          bigint NOT NULL DEFAULT 0,  -- the revision that closed the other one; 0 = it is empty
    closed_opened   timestamptz,                -- when that one was opened
    queued          boolean NOT NULL DEFAULT false, -- history_packing lists what is left of it
    last_user       bigint NOT NULL DEFAULT 0,  -- the highest id that has left history_fresh
    expiry          bigint NOT NULL DEFAULT 0,  -- retention hides fixes before this time
    expiry_revision bigint NOT NULL DEFAULT 0   -- that were stored before this revision
);
CREATE SEQUENCE history_revision OWNED BY history_state.id;

-- Each row is a pack of one user's fixes of one day, as they arrived. The two partitions
-- take turns and are truncated, so they need no vacuum.
CREATE TABLE history_fresh (
    "user"   bigint NOT NULL,
    revision bigint NOT NULL,
    first_ts bigint NOT NULL,
    last_ts  bigint NOT NULL,
    part     integer NOT NULL,
    fixes    smallint NOT NULL,
    body     bytea NOT NULL
) PARTITION BY LIST (part);
CREATE INDEX ON history_fresh ("user");
CREATE TABLE history_fresh_1 PARTITION OF history_fresh FOR VALUES IN (1) WITH (autovacuum_enabled = false);
CREATE TABLE history_fresh_2 PARTITION OF history_fresh FOR VALUES IN (2) WITH (autovacuum_enabled = false);

-- The buckets of the closed partition that are not packed yet, and where each continues.
CREATE TABLE history_packing (
    bucket        bigint PRIMARY KEY,
    next_user     bigint NOT NULL,
    next_revision bigint NOT NULL DEFAULT 0
);

-- part is the day if history_day lists it, and otherwise 0.
CREATE TABLE history_pack (LIKE history_fresh) PARTITION BY LIST (part);
CREATE INDEX ON history_pack ("user", first_ts, last_ts);
CREATE TABLE history_pack_other PARTITION OF history_pack FOR VALUES IN (0);
CREATE INDEX ON history_pack_other (first_ts);
CREATE TABLE history_day (day bigint PRIMARY KEY);

-- The identities of fixes that are stored at the server's time instead of the device's.
CREATE TABLE history_displaced (
    "user" bigint NOT NULL,
    stamp  bigint NOT NULL,
    seq    bigint NOT NULL,
    ts     bigint NOT NULL,
    device text COLLATE "C" NOT NULL,
    PRIMARY KEY ("user", stamp, seq, device)
);
CREATE INDEX ON history_displaced (ts);

-- Appends skip these users.
CREATE TABLE history_erased ("user" bigint PRIMARY KEY);

-- The catalog of the archive. The object reflects all packs and deletions up to archived.
CREATE TABLE history_bucket (
    bucket   bigint NOT NULL,
    day      bigint NOT NULL,
    packed   bigint NOT NULL, -- the revision of the newest pack
    archived bigint NOT NULL DEFAULT 0,
    key      text,
    size     bigint,
    users    bytea,           -- one bit per id of the bucket: the object has rows of that user
    PRIMARY KEY (bucket, day)
);
CREATE INDEX ON history_bucket (day);
CREATE INDEX ON history_bucket (day, bucket) WHERE packed > archived;

-- Tombstones, which hide rows of older objects until those are rewritten.
CREATE TABLE history_deletion (
    "user"    bigint NOT NULL,
    revision  bigint NOT NULL,
    first_ts  bigint NOT NULL,
    last_ts   bigint NOT NULL,
    first_day bigint NOT NULL,
    last_day  bigint NOT NULL,
    since     timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY ("user", revision)
);

-- Objects being written. Only an upload that is listed here can enter the catalog.
CREATE TABLE history_upload (
    key    text PRIMARY KEY,
    bucket bigint NOT NULL,
    day    bigint NOT NULL,
    since  timestamptz NOT NULL DEFAULT now()
);

-- Objects to delete. A cancelled upload may still finish, so it is deleted again later.
CREATE TABLE history_garbage (
    key   text PRIMARY KEY,
    due   timestamptz NOT NULL DEFAULT now(),
    again boolean NOT NULL DEFAULT false
);
CREATE INDEX ON history_garbage (due);
