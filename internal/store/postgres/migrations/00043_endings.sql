-- +goose Up
-- Oldest release: 0.11

-- The changes are described in the SQLite migration of the same name.
ALTER TABLE "user" ADD COLUMN spared text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN spared_for bigint NOT NULL DEFAULT 0;

CREATE TABLE unfriending (
    "user" bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    other  bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE,
    PRIMARY KEY ("user", other)
);
CREATE INDEX unfriending_other ON unfriending (other);

CREATE TABLE erased_id (
    former     bytea PRIMARY KEY,
    not_before bigint NOT NULL
);

-- +goose StatementBegin
CREATE FUNCTION keep_unfriending() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO unfriending ("user", other) VALUES (NEW."user", NEW.other) ON CONFLICT DO NOTHING;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER friendship_ended AFTER INSERT ON choice FOR EACH ROW WHEN (NEW.subject = 'ended ' || NEW.other) EXECUTE FUNCTION keep_unfriending();

DELETE FROM choice c WHERE subject = 'ended ' || other AND EXISTS (SELECT FROM friendship f WHERE f."user" = c."user" AND f.friend = c.other);
INSERT INTO unfriending ("user", other) SELECT DISTINCT "user", other FROM choice c
    WHERE protective = 1 AND subject IN ('ended ' || other, 'friend ' || other || ' ')
    AND NOT EXISTS (SELECT FROM friendship f WHERE f."user" = c."user" AND f.friend = c.other);
