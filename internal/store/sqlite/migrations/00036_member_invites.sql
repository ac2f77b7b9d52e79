-- +goose Up
-- Oldest release: 0.6

-- The hash of the browser key that created the invite; NULL = the operator did.
ALTER TABLE sign_in ADD COLUMN issuer TEXT;
-- The owner of that key, if the invite is for a new user.
ALTER TABLE sign_in ADD COLUMN inviter INTEGER REFERENCES user (id) ON DELETE CASCADE;
CREATE INDEX sign_in_issuer ON sign_in (issuer) WHERE issuer IS NOT NULL;
CREATE INDEX sign_in_inviter ON sign_in (inviter) WHERE inviter IS NOT NULL;

-- Accounts that a user's invite created, and that have never had a key. Each is erased once it
-- has no valid invite.
CREATE TABLE unclaimed (
    user INTEGER PRIMARY KEY REFERENCES user (id) ON DELETE CASCADE
);

-- Triggers also cover the changes that release 0.6 makes.
-- +goose StatementBegin
CREATE TRIGGER invite_key_deleted AFTER DELETE ON device_key BEGIN
    DELETE FROM sign_in WHERE issuer = old.hash;
END;
-- +goose StatementEnd
-- +goose StatementBegin
CREATE TRIGGER inviter_suspended AFTER UPDATE OF suspended ON user WHEN new.suspended <> 0 BEGIN
    DELETE FROM sign_in WHERE inviter = new.id;
END;
-- +goose StatementEnd
-- +goose StatementBegin
CREATE TRIGGER account_claimed AFTER INSERT ON device_key BEGIN
    DELETE FROM unclaimed WHERE user = new.user;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER account_claimed;
DROP TRIGGER inviter_suspended;
DROP TRIGGER invite_key_deleted;
DROP TABLE unclaimed;
-- Without the trigger, these invites would outlive their keys.
DELETE FROM sign_in WHERE issuer IS NOT NULL;
DROP INDEX sign_in_inviter;
DROP INDEX sign_in_issuer;
ALTER TABLE sign_in DROP COLUMN inviter;
ALTER TABLE sign_in DROP COLUMN issuer;
