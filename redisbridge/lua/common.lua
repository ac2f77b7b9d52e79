-- Common to all scripts: it stands before each of them.
-- Instances are "name#epoch". Numbers that may pass 2^53 stay decimal strings.

-- now is Redis TIME in ms. No script knows another clock.
local function now()
  local t = redis.call('TIME')
  return t[1] * 1000 + math.floor(t[2] / 1000)
end

-- text is a whole number in digits; tostring would write 1.7e+12.
local function text(n)
  return string.format('%.0f', n)
end

-- ignoreMaxmemory lets the rest of the script write to a full Redis. Redis refuses a
-- script only if its first write may need memory, so this removes a member that never exists.
local function ignoreMaxmemory(tombstones)
  redis.call('ZREM', tombstones, '')
end

-- later compares two decimal strings without leading zeros.
local function later(a, b)
  if #a ~= #b then
    return #a > #b
  end
  return a > b
end

-- buried says whether an instance has a tombstone.
local function buried(tombstones, instance)
  return redis.call('ZSCORE', tombstones, instance) ~= false
end

-- refused returns the code that a dead caller gets, and the registry's epoch if
-- another process has the name; else false, and the caller's state. A registry that
-- knows an earlier epoch only has lost the caller's: its data is older than that.
local function refused(registry, tombstones, instance, epoch, boot)
  local r = redis.call('HMGET', registry, 'epoch', 'boot', 'state')
  local other = '0'
  if r[1] and (later(r[1], epoch) or (r[1] == epoch and r[2] ~= boot)) then
    other = r[1]
  end
  if buried(tombstones, instance) then
    return 'fenced', other
  end
  if not r[1] or later(epoch, r[1]) then
    return 'gone', other
  end
  if r[1] ~= epoch or r[2] ~= boot or r[3] == 'reaping' then
    return 'fenced', other
  end
  return false, r[3]
end

-- lives says whether an instance beat within limit ms, has no tombstone, and is
-- not superseded.
local function lives(registry, tombstones, instances, instance, epoch, limit)
  if buried(tombstones, instance) then
    return false
  end
  local registered = redis.call('HGET', registry, 'epoch')
  if registered and later(registered, epoch) then
    return false
  end
  local beat = redis.call('ZSCORE', instances, instance)
  return beat ~= false and now() - beat < limit
end

-- leads says whether the lease is token's.
local function leads(leader, token)
  return redis.call('GET', leader) == token
end

-- stamp reads a peer's row: version, guest, owner.
local function stamp(row)
  return string.match(row, '^(%d+) (%S+) (.+)$')
end

-- addresses returns where an instance is reached: three times '' if the registry
-- has another epoch of its name, whose addresses are not its own.
local function addresses(registry, epoch)
  local a = redis.call('HMGET', registry, 'epoch', 'public', 'link', 'gossip')
  if a[1] ~= epoch then
    return {'', '', ''}
  end
  return {a[2] or '', a[3] or '', a[4] or ''}
end

-- foreign says whether a room is not an instance's in the tenure with that epoch.
local function foreign(room, instance, epoch)
  local r = redis.call('HMGET', room, 'owner', 'epoch')
  return r[1] ~= instance or r[2] ~= epoch
end
