-- +goose Up
-- Oldest release: 0.6

-- An opt-in with a pool has a negative until, which release 0.5 reads as no opt-in.
ALTER TABLE meeting ADD COLUMN card TEXT NOT NULL DEFAULT '';
ALTER TABLE meeting ADD COLUMN pool TEXT NOT NULL DEFAULT '';
ALTER TABLE meeting ADD COLUMN linger INTEGER NOT NULL DEFAULT 0;
-- Ticks that began before chosen (Unix milliseconds) show the earlier name, card and pool.
ALTER TABLE meeting ADD COLUMN chosen INTEGER NOT NULL DEFAULT 0;
ALTER TABLE meeting ADD COLUMN was_name TEXT NOT NULL DEFAULT '';
ALTER TABLE meeting ADD COLUMN was_card TEXT NOT NULL DEFAULT '';
ALTER TABLE meeting ADD COLUMN was_pool TEXT NOT NULL DEFAULT '';
-- Ticks that began before unhidden do not show the user.
ALTER TABLE meeting ADD COLUMN unhidden INTEGER NOT NULL DEFAULT 0;
-- The start of the latest tick at which the user looked at strangers, and the pool of that list.
ALTER TABLE meeting ADD COLUMN looked INTEGER NOT NULL DEFAULT 0;
ALTER TABLE meeting ADD COLUMN looked_pool TEXT NOT NULL DEFAULT '';
-- The opt-ins that leave something to delete when they end.
CREATE INDEX meeting_details ON meeting (user) WHERE linger <> 0 OR chosen <> 0 OR looked <> 0;

-- The privacy cell in which a user is listed from the tick that starts at since. Without linger,
-- a row applies to that tick and the next.
CREATE TABLE listing (
    user  INTEGER NOT NULL,
    since INTEGER NOT NULL,
    cell  INTEGER NOT NULL, -- the geohash cell; 0 = the user is not listed
    lat   INTEGER NOT NULL, -- the centre of the privacy cell, in 1e-7 degrees
    lng   INTEGER NOT NULL,
    heard INTEGER NOT NULL, -- the user's last report
    PRIMARY KEY (user, since)
) STRICT, WITHOUT ROWID;
CREATE INDEX listing_cell ON listing (cell);

-- +goose Down
DROP TABLE listing;
DROP INDEX meeting_details;
UPDATE meeting SET until = 0, name = '' WHERE pool <> '';
ALTER TABLE meeting DROP COLUMN looked_pool;
ALTER TABLE meeting DROP COLUMN looked;
ALTER TABLE meeting DROP COLUMN unhidden;
ALTER TABLE meeting DROP COLUMN was_pool;
ALTER TABLE meeting DROP COLUMN was_card;
ALTER TABLE meeting DROP COLUMN was_name;
ALTER TABLE meeting DROP COLUMN chosen;
ALTER TABLE meeting DROP COLUMN linger;
ALTER TABLE meeting DROP COLUMN pool;
ALTER TABLE meeting DROP COLUMN card;
