-- +goose Up
-- Oldest release: 0.6

-- The columns and the table are described in the SQLite migration of the same name.
ALTER TABLE room ADD COLUMN pruned bigint NOT NULL DEFAULT 0;

ALTER TABLE room_actor
    ADD COLUMN handled  bigint NOT NULL DEFAULT 0,
    ADD COLUMN acted    bigint NOT NULL DEFAULT 0,
    ADD COLUMN numbered bigint NOT NULL DEFAULT 0,
    ADD COLUMN claimed  bigint NOT NULL DEFAULT 0,
    ADD COLUMN failed   bigint NOT NULL DEFAULT 0,
    ADD COLUMN cause    text NOT NULL DEFAULT '',
    ADD COLUMN failure  text NOT NULL DEFAULT '';

CREATE TABLE room_mention (
    room   bigint NOT NULL,
    n      bigint NOT NULL,
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    PRIMARY KEY (room, n, "user"),
    FOREIGN KEY (room, n) REFERENCES room_message (room, n) ON DELETE CASCADE
);
CREATE INDEX room_mention_user ON room_mention ("user");

-- +goose StatementBegin
CREATE FUNCTION delete_mentioning_message() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM room_message WHERE room = OLD.room AND n = OLD.n;
    RETURN NULL;
END
$$;
-- +goose StatementEnd
CREATE TRIGGER room_mention_deleted AFTER DELETE ON room_mention FOR EACH ROW EXECUTE FUNCTION delete_mentioning_message();
