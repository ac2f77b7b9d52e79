-- Keeps what an instance's gossip shows.
-- KEYS: 1 registry of the name  2 tombstones  3 what it observed
-- ARGV: 1 instance  2 epoch  3 boot  4 text  5 TTL in ms
-- Returns: {ok | fenced | gone, TIME, epoch of another process or 0}
local code, other = refused(KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3])
if not code then
  ignoreMaxmemory(KEYS[2])
  redis.call('SET', KEYS[3], ARGV[4], 'PX', ARGV[5])
end
return {code or 'ok', text(now()), code and other or '0'}
