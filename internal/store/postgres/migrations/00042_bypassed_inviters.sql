-- +goose Up
-- Oldest release: 0.11

-- The change is described in the SQLite migration of the same name.
ALTER TABLE stay_inviter ADD COLUMN bypassed bigint NOT NULL DEFAULT 0;
