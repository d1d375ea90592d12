-- One step of a scan over the keys without an expiry. Takes and returns the cursor, the number of keys, and the checksum so far.
-- The checksum is a sum, because the order of keys, fields and members changes when a server loads them.
-- A migration passes a fifth argument. Unless that is 0, the keys that expire after that time count too.
-- A backup passes a sixth on its source, which then reads no large key. Its sums are stored, so their form must not change.
local horizon, isServing = tonumber(ARGV[5] or ''), (ARGV[6] or '') ~= ''
local keys, sum = tonumber(ARGV[2]), tonumber(ARGV[3])
local PAGE_BYTES, LARGE_BYTES, LARGE_LENGTH = 2 ^ 18, 2 ^ 22, 20000
local LENGTH = {string = 'STRLEN', list = 'LLEN', stream = 'XLEN', set = 'SCARD', zset = 'ZCARD', hash = 'HLEN'}
local function digest(value)
  if type(value) ~= 'table' then return redis.sha1hex(tostring(value)) end
  local parts = {}
  for index, each in ipairs(value) do parts[index] = digest(each) end
  return redis.sha1hex(table.concat(parts))
end
local function add(...) sum = (sum + tonumber(digest({...}):sub(1, 12), 16)) % 2 ^ 48 end
-- The size of a key, or 0 if the server does not tell.
local function bytesOf(key) return tonumber(redis.pcall('MEMORY', 'USAGE', key, 'SAMPLES', 0)) or 0 end

-- Adds the members of a set or the fields of a hash. Fails if the scan, which may repeat some, has done so.
local function scan(command, key, length, count, width, each)
  local cursor, seen = '0', 0
  repeat
    local page = redis.call(command, key, cursor, 'COUNT', count)
    for at = 1, #page[2], width do each(page[2][at], page[2][at + 1]) end
    cursor, seen = page[1], seen + #page[2] / width
  until cursor == '0'
  return seen <= length
end

-- Reads a key in pages of about PAGE_BYTES. The sum does not depend on their size.
local function addKey(key, kind, length)
  local count = math.max(1, math.min(1000, math.floor(length * PAGE_BYTES / math.max(1, kind == 'string' and 1 or bytesOf(key)))))
  if kind == 'set' then return scan('SSCAN', key, length, count, 1, function(member) add(key, kind, member) end)
  elseif kind == 'hash' then
    return scan('HSCAN', key, length, count, 2, function(field, value)
      if ARGV[4] == '' or redis.call('HPTTL', key, 'FIELDS', 1, field)[1] == -1 then add(key, kind, field, value) end
    end)
  elseif kind == 'zset' then
    for from = 0, length - 1, count do
      local page = redis.call('ZRANGE', key, from, from + count - 1, 'WITHSCORES')
      -- How a score is printed depends on the set's encoding.
      for at = 1, #page, 2 do add(key, kind, page[at], string.format('%.17g', tonumber(page[at + 1]) + 0)) end
    end
  elseif not horizon then
    add(key, kind, kind == 'string' and redis.call('GET', key) or kind == 'list' and redis.call('LRANGE', key, 0, -1) or redis.call('XRANGE', key, '-', '+'))
  elseif kind == 'string' then
    for from = 0, length, PAGE_BYTES do add(key, kind, from, redis.call('GETRANGE', key, from, from + PAGE_BYTES - 1)) end
  elseif kind == 'list' then
    for from = 0, length - 1, count do
      for at, element in ipairs(redis.call('LRANGE', key, from, from + count - 1)) do add(key, kind, from + at, element) end
    end
  else
    -- Before Redis 6.2 a range cannot exclude its start, so each page repeats the last entry of the one before.
    local last = '-'
    add(key, kind)
    repeat
      local start, page = last, redis.call('XRANGE', key, last, '+', 'COUNT', count + 1)
      for _, entry in ipairs(page) do
        if entry[1] ~= start then add(key, kind, entry) end
        last = entry[1]
      end
    until #page <= count
  end
  return true
end

local page = redis.call('SCAN', ARGV[1], 'COUNT', 2000)
for _, key in ipairs(page[2]) do
  local expires = horizon and horizon > 0 and redis.call('PEXPIRETIME', key) or -1
  if redis.call('PTTL', key) == -1 or expires > (horizon or 0) then
    if expires > 0 then add(key, string.format('%.0f', expires)) end
    local kind = redis.call('TYPE', key).ok
    keys = keys + 1
    if LENGTH[kind] then
      local length = redis.call(LENGTH[kind], key)
      local isLarge = isServing and (kind == 'string' and length > LARGE_BYTES or kind ~= 'string' and (length > LARGE_LENGTH or bytesOf(key) > LARGE_BYTES))
      if isLarge then return 'a large key' end
      if not addKey(key, kind, length) then return 'a scan repeated members' end
    elseif horizon then add(key, kind)
    else return 'unknown type' end
  end
end
return string.format('%s %.0f %.0f', page[1], keys, sum)
