-- +goose Up
-- Oldest release: 0.11

-- An erasure deletes the notifications for a user. Events of proximity have no body, so they do not pay for the index.
CREATE INDEX event_recipient ON event (friend) WHERE body <> '';

-- A repeated erasure finds the user by the public id, also while many others wait.
CREATE INDEX erasing_public ON erasing (public, user);

-- +goose Down
DROP INDEX event_recipient;
DROP INDEX erasing_public;
