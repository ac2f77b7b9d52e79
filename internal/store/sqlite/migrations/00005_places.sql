-- +goose Up

-- Where users rest who share their area, and the centre of the cell that is told
-- there; number 0 has the cell told last. See presence.Whereabouts.
-- Coordinates in 1e-7 degrees, last in days since 1970.
CREATE TABLE place (
    user     INTEGER NOT NULL,
    number   INTEGER NOT NULL,
    lat      INTEGER NOT NULL,
    lng      INTEGER NOT NULL,
    cell_lat INTEGER NOT NULL,
    cell_lng INTEGER NOT NULL,
    days     INTEGER NOT NULL,
    last     INTEGER NOT NULL,
    PRIMARY KEY (user, number)
) WITHOUT ROWID;

-- +goose Down
DROP TABLE place;
