-- +goose Up
-- Oldest release: 0.9

-- The saved state of each durable actor. The counter 'tenure' holds the last tenure issued.
CREATE TABLE durable_actor (
    id     INTEGER PRIMARY KEY AUTOINCREMENT,
    kind   TEXT NOT NULL,
    key    TEXT NOT NULL,
    tenure INTEGER NOT NULL, -- of the only copy that may write
    wake   INTEGER NOT NULL, -- 0 = no deadline
    listed INTEGER NOT NULL, -- the number of its rows in durable_user
    state  BLOB NOT NULL
);
CREATE UNIQUE INDEX durable_actor_name ON durable_actor (kind, key);

-- The users that a state refers to. An erasure by any release sets user to NULL.
CREATE TABLE durable_user (
    actor  INTEGER NOT NULL REFERENCES durable_actor (id) ON DELETE CASCADE,
    public TEXT NOT NULL,
    user   INTEGER REFERENCES user (id) ON DELETE SET NULL,
    PRIMARY KEY (actor, public)
) STRICT, WITHOUT ROWID;
CREATE INDEX durable_user_user ON durable_user (user, actor);

-- The actors that have a deadline or an erased user. A separate table lets a claim or an erasure
-- avoid rewriting and locking the state.
CREATE TABLE durable_due (
    actor INTEGER PRIMARY KEY REFERENCES durable_actor (id) ON DELETE CASCADE,
    kind  TEXT NOT NULL,
    queue INTEGER NOT NULL, -- 0: not claimed since the last save; 1: claimed before, or added by an erasure
    due   INTEGER NOT NULL, -- when it can next be claimed
    wake  INTEGER NOT NULL  -- as in durable_actor
) STRICT;
CREATE INDEX durable_due_queue ON durable_due (kind, queue, due);
CREATE INDEX durable_due_next ON durable_due (due);

-- +goose StatementBegin
CREATE TRIGGER durable_user_erased AFTER UPDATE OF user ON durable_user WHEN NEW.user IS NULL BEGIN
    INSERT INTO durable_due (actor, kind, queue, due, wake) SELECT id, kind, 1, 0, wake FROM durable_actor WHERE id = NEW.actor
        ON CONFLICT (actor) DO UPDATE SET queue = 1, due = 0;
END;
-- +goose StatementEnd

-- +goose Down
DROP TABLE durable_user;
DROP TABLE durable_due;
DROP TABLE durable_actor;
