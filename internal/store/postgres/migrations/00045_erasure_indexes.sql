-- +goose Up
-- Oldest release: 0.11

-- The indexes are described in the SQLite migration of the same name.
CREATE INDEX event_recipient ON event (friend) WHERE body <> '';
CREATE INDEX erasing_public ON erasing (public, "user");
