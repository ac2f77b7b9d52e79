-- Deletes a room that is stamped with a dead instance, or ('') that has no owner.
-- KEYS: 1 lease  2 tombstones  3 index of the instance's rooms
--       4 room  5 hint  6 peers  7 guests  8 guests' state
-- ARGV: 1 token  2 instance or ''  3 room  4 age in ms of a room without an owner
--       5 '' or, where 2 is '', a peer, which always has an owner
-- Returns: {ok | notleader | changed | gone | busy}
if not leads(KEYS[1], ARGV[1]) then
  return {'notleader'}
end
if ARGV[2] ~= '' and not buried(KEYS[2], ARGV[2]) then
  return {'changed'}
end
local r = redis.call('HMGET', KEYS[4], 'epoch', 'owner', 'released')
local code = 'ok'
if not r[1] then
  code = 'gone'
elseif (r[2] or '') ~= ARGV[2] or ARGV[5] ~= '' then
  code = 'changed'
elseif redis.call('HLEN', KEYS[6]) > 0 then
  code = 'busy'
  if ARGV[2] ~= '' then
    redis.call('HDEL', KEYS[4], 'owner')
    redis.call('HSET', KEYS[4], 'released', text(now()))
    redis.call('UNLINK', KEYS[5])
  end
elseif ARGV[2] == '' and now() - (r[3] or 0) < tonumber(ARGV[4]) then
  code = 'busy'
else
  redis.call('UNLINK', KEYS[4], KEYS[5], KEYS[6], KEYS[7], KEYS[8])
end
if ARGV[2] ~= '' then
  redis.call('SREM', KEYS[3], ARGV[3])
end
return {code}
