-- Takes a peer out of a room that is stamped with a dead instance, and writes its
-- departure.
-- KEYS: 1 lease  2 tombstones  3 index of the instance's peers
--       4 peers of the room  5 guests  6 guests' state  7 departures
-- ARGV: 1 token  2 instance  3 entry of the index  4 peer  5 room  6 how many departures to keep
-- Returns: {ok | notleader | changed | gone}
if not leads(KEYS[1], ARGV[1]) then
  return {'notleader'}
end
if not buried(KEYS[2], ARGV[2]) then
  return {'changed'}
end
local row = redis.call('HGET', KEYS[4], ARGV[4])
local code = 'gone'
if row then
  local _, guest, owner = stamp(row)
  code = 'changed'
  if owner == ARGV[2] then
    code = 'ok'
    ignoreMaxmemory(KEYS[2])
    redis.call('XADD', KEYS[7], 'MAXLEN', '~', ARGV[6], '*', 'room', ARGV[5], 'peer', ARGV[4], 'guest', guest, 'owner', owner)
    redis.call('HDEL', KEYS[4], ARGV[4])
    if redis.call('HGET', KEYS[5], guest) == ARGV[4] then
      redis.call('HDEL', KEYS[5], guest)
      redis.call('HDEL', KEYS[6], guest)
    end
  end
end
redis.call('SREM', KEYS[3], ARGV[3])
return {code}
