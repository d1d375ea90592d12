-- One step of a scan over the keys without an expiry. Takes and returns the cursor, the number of keys, and the checksum so far.
-- The checksum is a sum, because the order of keys, fields and members changes when a server loads them.
-- A migration passes a fifth argument. Unless that is 0, the keys that expire after that time count too.
local horizon = tonumber(ARGV[5] or '')
local keys, sum = tonumber(ARGV[2]), tonumber(ARGV[3])
local function digest(value)
  if type(value) ~= 'table' then return redis.sha1hex(tostring(value)) end
  local parts = {}
  for index, each in ipairs(value) do parts[index] = digest(each) end
  return redis.sha1hex(table.concat(parts))
end
local function add(...) sum = (sum + tonumber(digest({...}):sub(1, 12), 16)) % 2 ^ 48 end
local page = redis.call('SCAN', ARGV[1], 'COUNT', 2000)
for _, key in ipairs(page[2]) do
  local expires = horizon and horizon > 0 and redis.call('PEXPIRETIME', key) or -1
  if redis.call('PTTL', key) == -1 or expires > (horizon or 0) then
    if expires > 0 then add(key, string.format('%.0f', expires)) end
    local kind = redis.call('TYPE', key).ok
    keys = keys + 1
    if kind == 'string' then add(key, kind, redis.call('GET', key))
    elseif kind == 'list' then add(key, kind, redis.call('LRANGE', key, 0, -1))
    elseif kind == 'stream' then add(key, kind, redis.call('XRANGE', key, '-', '+'))
    elseif kind == 'set' then
      for _, member in ipairs(redis.call('SMEMBERS', key)) do add(key, kind, member) end
    elseif kind == 'zset' then
      local all = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
      -- How a score is printed depends on the set's encoding.
      for at = 1, #all, 2 do add(key, kind, all[at], string.format('%.17g', tonumber(all[at + 1]) + 0)) end
    elseif kind == 'hash' then
      local all = redis.call('HGETALL', key)
      for at = 1, #all, 2 do
        local expiry = ARGV[4] ~= '' and redis.call('HPTTL', key, 'FIELDS', 1, all[at])[1] or -1
        if expiry == -1 then add(key, kind, all[at], all[at + 1]) end
      end
    elseif horizon then add(key, kind)
    else return 'unknown type' end
  end
end
return string.format('%s %.0f %.0f', page[1], keys, sum)
