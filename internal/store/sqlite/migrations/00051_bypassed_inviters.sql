-- +goose Up
-- Oldest release: 0.11

-- 1 = the peer has also used an invite that does not go back to this inviter, whose kick
-- therefore spares the peer. Restrictions of the inviter still apply. Release 0.11 writes 0.
ALTER TABLE stay_inviter ADD COLUMN bypassed INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE stay_inviter DROP COLUMN bypassed;
