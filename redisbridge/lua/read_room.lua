-- Reads a room.
-- KEYS: 1 tombstones  2 instances  3 room  4 peers  5 registry of the expected owner's name
-- ARGV: 1 expected owner or ''  2 its epoch  3 stale in ms
-- Returns: {ok, owner, '1' if hidden, its public, link and gossip address, epoch, peers, meta},
--          {gone}, or {again, owner}: expect that one
local r = redis.call('HMGET', KEYS[3], 'epoch', 'owner', 'meta')
if not r[1] then
  return {'gone'}
end
local owner = r[2] or ''
if owner ~= '' and owner ~= ARGV[1] then
  return {'again', owner}
end
local a, hidden = {'', '', ''}, false
if owner ~= '' then
  a = addresses(KEYS[5], ARGV[2])
  hidden = not lives(KEYS[5], KEYS[1], KEYS[2], owner, ARGV[2], tonumber(ARGV[3]))
end
return {'ok', owner, hidden and '1' or '0', a[1], a[2], a[3], r[1], text(redis.call('HLEN', KEYS[4])), r[3] or ''}
