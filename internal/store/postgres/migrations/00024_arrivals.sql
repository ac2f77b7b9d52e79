-- +goose Up
-- Oldest release: 0.6

-- The tables and the trigger are described in the SQLite migration of the same name.
CREATE TABLE arrival (
    "user"  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    ts      bigint NOT NULL,
    arrived bigint NOT NULL,
    place   text COLLATE "C" NOT NULL,
    rev     bigint NOT NULL,
    others  bigint NOT NULL,
    viewers text COLLATE "C" NOT NULL,
    PRIMARY KEY ("user", ts, arrived, place),
    FOREIGN KEY ("user", place) REFERENCES geofence ("user", id) ON DELETE CASCADE
);
CREATE INDEX arrival_ts ON arrival (ts);

CREATE TABLE arrival_setting (
    "user"  bigint PRIMARY KEY REFERENCES "user" (id) ON DELETE CASCADE,
    shared  bigint,
    rev     bigint NOT NULL DEFAULT 0,
    since   bigint NOT NULL DEFAULT 0,
    cleared bigint NOT NULL DEFAULT 0
);

ALTER TABLE counter ADD COLUMN writes bigint NOT NULL DEFAULT 0;
-- +goose StatementBegin
CREATE FUNCTION note_outdated_node() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO counter (name, value) VALUES ('outdated-until', NEW.value) ON CONFLICT (name) DO UPDATE SET value = excluded.value;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER outdated_node_runs AFTER UPDATE ON counter FOR EACH ROW
    WHEN (NEW.name = 'raised-sessions' AND NEW.writes = OLD.writes) EXECUTE FUNCTION note_outdated_node();
