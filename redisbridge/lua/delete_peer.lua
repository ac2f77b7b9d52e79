-- Takes a peer of the caller out of a room.
-- KEYS: 1 registry of the name  2 tombstones  3 peers of the room  4 guests  5 guests' state
--       6 index of the caller's peers
-- ARGV: 1 instance  2 epoch  3 boot  4 entry of the index  5 peer  6 version
-- Returns: {ok | fenced | gone | changed, TIME, and if fenced the epoch of another process or 0}
local t = text(now())
local code, other = refused(KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3])
if code then
  return {code, t, other}
end
local row = redis.call('HGET', KEYS[3], ARGV[5])
if not row then
  return {'gone', t}
end
local version, guest, owner = stamp(row)
if owner ~= ARGV[1] or later(version, ARGV[6]) then
  return {'changed', t}
end
redis.call('HDEL', KEYS[3], ARGV[5])
if redis.call('HGET', KEYS[4], guest) == ARGV[5] then
  redis.call('HDEL', KEYS[4], guest)
  redis.call('HDEL', KEYS[5], guest)
end
redis.call('SREM', KEYS[6], ARGV[4])
return {'ok', t}
