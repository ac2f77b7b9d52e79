-- Makes an instance the owner of a room.
-- KEYS: 1 registry of the name  2 tombstones  3 instances  4 room  5 hint  6 index of its rooms
--       7 registry of the expected owner's name  8 index of the expected owner's rooms  9 greatest epoch
-- ARGV: 1 instance  2 epoch  3 boot  4 expected owner or ''  5 its epoch  6 takeover in ms
--       7 meta of a new room  8 TTL of the hint in ms  9 room  10 after
-- Returns: {ok | held, TIME, owner, its public, link and gossip address, epoch of the tenure},
--          {fenced | gone | busy, TIME}, or {again, TIME, owner}: expect that one
local t = now()
local code, state = refused(KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3])
if code then
  return {code, text(t)}
end
local r = redis.call('HMGET', KEYS[4], 'epoch', 'owner')
local owner, own = r[2] or '', r[2] == ARGV[1]
local function answer(is, registry, instanceEpoch, epoch)
  local a = addresses(registry, instanceEpoch)
  return {is, text(t), owner, a[1], a[2], a[3], epoch}
end
if not own and owner ~= '' and owner ~= ARGV[4] then
  return {'again', text(t), owner}
end
if not own and owner ~= '' then
  local o = redis.call('HMGET', KEYS[7], 'epoch', 'state')
  local beat = redis.call('ZSCORE', KEYS[3], owner)
  local takeable = buried(KEYS[2], owner)
    or (o[1] and later(o[1], ARGV[5]))
    or (o[1] == ARGV[5] and o[2] == 'left')
    or (beat and t - beat >= tonumber(ARGV[6]))
  if not takeable then
    return answer('held', KEYS[7], ARGV[5], r[1])
  end
end
if not own and state ~= 'live' then
  return {'busy', text(t)}
end
ignoreMaxmemory(KEYS[2])
local epoch = r[1]
if not own or not later(epoch, ARGV[10]) then
  epoch = text(math.max((redis.call('GET', KEYS[9]) or 0) + 1, (epoch or 0) + 1, ARGV[10] + 1, t))
  redis.call('SET', KEYS[9], epoch)
  redis.call('HSET', KEYS[4], 'epoch', epoch)
end
if not own then
  if owner ~= '' then
    redis.call('SREM', KEYS[8], ARGV[9])
  end
  if not r[1] then
    redis.call('HSET', KEYS[4], 'meta', ARGV[7], 'made', epoch)
  end
  owner = ARGV[1]
  redis.call('HSET', KEYS[4], 'owner', owner)
  redis.call('HDEL', KEYS[4], 'released')
end
redis.call('SADD', KEYS[6], ARGV[9])
redis.call('SET', KEYS[5], owner, 'PX', ARGV[8])
return answer('ok', KEYS[1], ARGV[2], epoch)
