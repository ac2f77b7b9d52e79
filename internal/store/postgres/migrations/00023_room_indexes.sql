-- +goose Up
-- Oldest release: 0.6

-- The indexes are described in the SQLite migration of the same name.
CREATE INDEX stay_here ON stay (room) WHERE here = 1;
CREATE INDEX room_position_viewer ON room_position (room, viewer) WHERE viewer <> 0;
