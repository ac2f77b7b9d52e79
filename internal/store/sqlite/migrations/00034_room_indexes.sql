-- +goose Up
-- Oldest release: 0.6

-- Entering a room reads who is present, and the withdrawals from that viewer, but not all members.
CREATE INDEX stay_here ON stay (room, visit) WHERE here = 1;
CREATE INDEX room_position_viewer ON room_position (room, viewer) WHERE viewer <> 0;

-- +goose Down
DROP INDEX room_position_viewer;
DROP INDEX stay_here;
