-- Ends an instance that has no rows left, and gives it a tombstone.
-- KEYS: 1 registry of the name  2 tombstones  3 instances  4 heartbeat
--       5 index of rooms  6 index of peers  7 what it observed
-- ARGV: 1 instance  2 epoch  3 boot
-- Returns: {ok | fenced | gone | busy, TIME, and if fenced the epoch of another process or 0}
local t = now()
local code, other = refused(KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3])
if code then
  return {code, text(t), other}
end
if redis.call('SCARD', KEYS[5]) + redis.call('SCARD', KEYS[6]) > 0 then
  return {'busy', text(t)}
end
ignoreMaxmemory(KEYS[2])
redis.call('ZADD', KEYS[2], 'NX', text(t), ARGV[1])
redis.call('UNLINK', KEYS[1], KEYS[4], KEYS[7])
redis.call('ZREM', KEYS[3], ARGV[1])
return {'ok', text(t)}
