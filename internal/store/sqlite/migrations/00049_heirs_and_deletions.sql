-- +goose Up
-- Oldest release: 0.11

-- secrets has the digests of an endpoint's secrets, separated by spaces. heir is the id of the
-- endpoint that has replaced it, or 0. The heir has its own copies of the events after heir_after.
ALTER TABLE webhook ADD COLUMN secrets TEXT NOT NULL DEFAULT '';
ALTER TABLE webhook ADD COLUMN heir INTEGER NOT NULL DEFAULT 0;
ALTER TABLE webhook ADD COLUMN heir_after INTEGER NOT NULL DEFAULT 0;

-- The deletions of history, which kith restore repeats on a backup that lacks their rows here.
CREATE TABLE deleted_range (
    user    INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    device  TEXT,             -- NULL: all
    from_ts INTEGER NOT NULL,
    to_ts   INTEGER NOT NULL, -- exclusive
    made    INTEGER NOT NULL  -- a time that rises with each deletion of the user
) STRICT;
CREATE INDEX deleted_range_user ON deleted_range (user, made);

-- The reports that were closed or have expired, for kith restore. A trigger fills it, because
-- only SQLite has the table. It forgets those that are a year older, and so have long expired.
CREATE TABLE closed_report (
    created INTEGER NOT NULL,
    id      TEXT NOT NULL,
    PRIMARY KEY (created, id)
) STRICT, WITHOUT ROWID;

-- +goose StatementBegin
CREATE TRIGGER report_goes AFTER DELETE ON report BEGIN
    INSERT INTO closed_report (created, id) VALUES (old.created, old.id) ON CONFLICT DO NOTHING;
    DELETE FROM closed_report WHERE created < old.created - 365 * 86400000;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER report_goes;
DROP TABLE closed_report;
DROP TABLE deleted_range;
ALTER TABLE webhook DROP COLUMN heir_after;
ALTER TABLE webhook DROP COLUMN heir;
ALTER TABLE webhook DROP COLUMN secrets;
