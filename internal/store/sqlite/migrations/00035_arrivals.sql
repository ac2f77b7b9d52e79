-- +goose Up
-- Oldest release: 0.6

-- An arrival or a departure, for presence.keep_arrivals. The friends who were told are those in
-- viewers, which has the form of crossing.viewers, or if others is 1, all friends except those.
-- The foreign keys also cover places and users that release 0.6 deletes.
CREATE TABLE arrival (
    user    INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    ts      INTEGER NOT NULL,
    arrived INTEGER NOT NULL,
    place   TEXT    NOT NULL,
    rev     INTEGER NOT NULL,
    others  INTEGER NOT NULL,
    viewers TEXT    NOT NULL,
    PRIMARY KEY (user, ts, arrived, place),
    FOREIGN KEY (user, place) REFERENCES geofence (user, id) ON DELETE CASCADE
) WITHOUT ROWID;
CREATE INDEX arrival_ts ON arrival (ts);

-- shared: whether friends see the user's arrivals; NULL = the user has not chosen.
-- rev and since: the revision and the time at which it was last turned on.
-- cleared: the user has deleted history up to this time, so no earlier event is added.
CREATE TABLE arrival_setting (
    user    INTEGER PRIMARY KEY REFERENCES user (id) ON DELETE CASCADE,
    shared  INTEGER,
    rev     INTEGER NOT NULL DEFAULT 0,
    since   INTEGER NOT NULL DEFAULT 0,
    cleared INTEGER NOT NULL DEFAULT 0
);

-- Release 0.6 deletes history without its arrivals, and leaves no record of that. But every running
-- node keeps the counter raised-sessions ahead of its clock, and only later releases count those
-- writes. The counter outdated-until is thus a time, in Unix microseconds, after the last run of 0.6.
ALTER TABLE counter ADD COLUMN writes INTEGER NOT NULL DEFAULT 0;
-- +goose StatementBegin
CREATE TRIGGER outdated_node_runs AFTER UPDATE ON counter WHEN new.name = 'raised-sessions' AND new.writes = old.writes BEGIN
    INSERT INTO counter (name, value) VALUES ('outdated-until', new.value) ON CONFLICT (name) DO UPDATE SET value = excluded.value;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER outdated_node_runs;
ALTER TABLE counter DROP COLUMN writes;
DROP TABLE arrival_setting;
DROP TABLE arrival;
