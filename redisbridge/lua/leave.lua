-- Says goodbye: no new rooms, rows are being deleted.
-- KEYS: 1 registry of the name  2 tombstones
-- ARGV: 1 instance  2 epoch  3 boot
-- Returns: {ok | fenced | gone, TIME, epoch of another process or 0}
local code, other = refused(KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3])
if not code then
  ignoreMaxmemory(KEYS[2])
  redis.call('HSET', KEYS[1], 'state', 'left')
end
return {code or 'ok', text(now()), code and other or '0'}
