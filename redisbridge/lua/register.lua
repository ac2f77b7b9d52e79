-- Makes an instance.
-- KEYS: 1 registry of the name  2 tombstones  3 instances  4 marker  5 greatest epoch
-- ARGV: 1 name  2 boot  3 after  4 public  5 link  6 gossip
-- Returns: {ok, TIME, marker or '', epoch}
local t = now()
local r = redis.call('HMGET', KEYS[1], 'epoch', 'boot', 'state')
local marker = redis.call('GET', KEYS[4]) or ''
ignoreMaxmemory(KEYS[2])
if r[1] and r[2] == ARGV[2] and (r[3] == 'live' or r[3] == 'draining') and not buried(KEYS[2], ARGV[1] .. '#' .. r[1]) then
  redis.call('HSET', KEYS[1], 'public', ARGV[4], 'link', ARGV[5], 'gossip', ARGV[6])
  redis.call('HINCRBY', KEYS[1], 'seq', 1)
  redis.call('ZADD', KEYS[3], text(t), ARGV[1] .. '#' .. r[1])
  return {'ok', text(t), marker, r[1]}
end
local epoch = math.max((redis.call('GET', KEYS[5]) or 0) + 1, (r[1] or 0) + 1, ARGV[3] + 1, t)
while buried(KEYS[2], ARGV[1] .. '#' .. text(epoch)) do
  epoch = epoch + 1
end
redis.call('SET', KEYS[5], text(epoch))
redis.call('UNLINK', KEYS[1])
redis.call('HSET', KEYS[1], 'epoch', text(epoch), 'boot', ARGV[2], 'state', 'live', 'seq', 0,
  'public', ARGV[4], 'link', ARGV[5], 'gossip', ARGV[6])
redis.call('ZADD', KEYS[3], text(t), ARGV[1] .. '#' .. text(epoch))
return {'ok', text(t), marker, text(epoch)}
