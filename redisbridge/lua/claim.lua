-- Makes the verdict on an instance durable.
-- KEYS: 1 lease  2 registry of the name  3 instances  4 tombstones
-- ARGV: 1 token  2 instance  3 epoch  4 state that it must have  5 seq that it must have
--       6 '1' = a later epoch must be registered, and 4, 5 and 7 do not count
--       7 TIME of the last beat that an absent one must have, 0 = none
-- Returns: {ok | notleader | changed, TIME}
local t = now()
if not leads(KEYS[1], ARGV[1]) then
  return {'notleader', text(t)}
end
local r = redis.call('HMGET', KEYS[2], 'epoch', 'state', 'seq')
local here = r[1] == ARGV[3]
if not buried(KEYS[4], ARGV[2]) and not (here and r[2] == 'reaping') then
  local as
  if ARGV[6] == '1' then
    as = r[1] and later(r[1], ARGV[3])
  elseif ARGV[4] == 'absent' then
    as = not here and tonumber(redis.call('ZSCORE', KEYS[3], ARGV[2]) or 0) == tonumber(ARGV[7])
  else
    as = here and r[2] == ARGV[4] and r[3] == ARGV[5]
  end
  if not as then
    return {'changed', text(t)}
  end
end
ignoreMaxmemory(KEYS[4])
redis.call('ZADD', KEYS[4], 'NX', text(t), ARGV[2])
if here then
  redis.call('HSET', KEYS[2], 'state', 'reaping')
end
return {'ok', text(t)}
