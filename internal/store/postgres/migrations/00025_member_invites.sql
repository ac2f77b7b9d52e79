-- +goose Up
-- Oldest release: 0.6

-- The columns are described in the SQLite migration of the same name.
CREATE TABLE unclaimed (
    "user" bigint PRIMARY KEY REFERENCES "user" (id) ON DELETE CASCADE
);
ALTER TABLE sign_in ADD COLUMN issuer text COLLATE "C", ADD COLUMN inviter bigint REFERENCES "user" (id) ON DELETE CASCADE;
CREATE INDEX sign_in_issuer ON sign_in (issuer) WHERE issuer IS NOT NULL;
CREATE INDEX sign_in_inviter ON sign_in (inviter) WHERE inviter IS NOT NULL;

-- +goose StatementBegin
CREATE FUNCTION cancel_invites_of_key() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    DELETE FROM sign_in WHERE issuer = OLD.hash;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER invite_key_deleted AFTER DELETE ON device_key FOR EACH ROW EXECUTE FUNCTION cancel_invites_of_key();

-- +goose StatementBegin
CREATE FUNCTION cancel_invites_of_user() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    DELETE FROM sign_in WHERE inviter = NEW.id;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER inviter_suspended AFTER UPDATE OF suspended ON "user" FOR EACH ROW WHEN (NEW.suspended <> 0) EXECUTE FUNCTION cancel_invites_of_user();

-- +goose StatementBegin
CREATE FUNCTION claim_account() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    DELETE FROM unclaimed WHERE "user" = NEW."user";
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER account_claimed AFTER INSERT ON device_key FOR EACH ROW EXECUTE FUNCTION claim_account();
