-- Makes an index entry agree with its row.
-- KEYS: 1 lease  2 index of the instance  3 row of the room, or the room's peers
-- ARGV: 1 token  2 instance, '' = none, which has no index  3 entry of the index  4 peer, '' = the room
-- Returns: {ok | notleader | changed}
if not leads(KEYS[1], ARGV[1]) then
  return {'notleader'}
end
if ARGV[2] == '' then
  return {'ok'}
end
local owner
if ARGV[4] == '' then
  owner = redis.call('HGET', KEYS[3], 'owner')
else
  local row = redis.call('HGET', KEYS[3], ARGV[4])
  if row then
    local _, _, o = stamp(row)
    owner = o
  end
end
local moved
if owner == ARGV[2] then
  redis.call('SREM', KEYS[2], '') -- see ignoreMaxmemory
  moved = redis.call('SADD', KEYS[2], ARGV[3])
else
  moved = redis.call('SREM', KEYS[2], ARGV[3])
end
return {moved == 1 and 'changed' or 'ok'}
