-- +goose Up
-- Oldest release: 0.9

-- device has sent the SOS last, or is empty if the request named none. requested is when
-- the server received that request. Earlier releases leave both unchanged.
ALTER TABLE sos ADD COLUMN device TEXT NOT NULL DEFAULT '';
ALTER TABLE sos ADD COLUMN requested INTEGER NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE sos DROP COLUMN requested;
ALTER TABLE sos DROP COLUMN device;
