-- +goose Up

-- One row that links this store to its history tables, which may be on another server.
CREATE TABLE store_history (
    store       uuid NOT NULL DEFAULT gen_random_uuid(),
    tables      uuid,                        -- history_state.id
    phase       smallint NOT NULL DEFAULT 0, -- see type phase
    next_user   bigint NOT NULL DEFAULT 0,   -- the conversion continues at this key of old_history
    next_stamp  bigint NOT NULL DEFAULT 0,
    next_seq    bigint NOT NULL DEFAULT 0,
    next_device text COLLATE "C" NOT NULL DEFAULT ''
);
INSERT INTO store_history DEFAULT VALUES;
