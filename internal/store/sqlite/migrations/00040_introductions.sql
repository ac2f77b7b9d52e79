-- +goose Up
-- Oldest release: 0.7

-- via, a friend of both, offers user a friend request to other. invited = 1 if the offer came with
-- the user's invite.
CREATE TABLE introduction (
    user    INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    other   INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    via     INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    invited INTEGER NOT NULL,
    expires INTEGER NOT NULL,
    PRIMARY KEY (user, other)
) WITHOUT ROWID;
CREATE INDEX introduction_other ON introduction (other);
CREATE INDEX introduction_via ON introduction (via);
CREATE INDEX introduction_expires ON introduction (expires);

-- The friend whose introduction led to the request; 0 = none.
ALTER TABLE request ADD COLUMN via INTEGER NOT NULL DEFAULT 0;

-- Which places an OwnTracks app has been sent. The gateway defines the format of state.
-- renewed is when the app was last sent all of them.
CREATE TABLE tracker_region (
    user    INTEGER NOT NULL REFERENCES user (id) ON DELETE CASCADE,
    device  TEXT    NOT NULL,
    state   TEXT    NOT NULL,
    renewed INTEGER NOT NULL,
    PRIMARY KEY (user, device)
) WITHOUT ROWID;

-- +goose Down
DROP TABLE tracker_region;
ALTER TABLE request DROP COLUMN via;
DROP TABLE introduction;
