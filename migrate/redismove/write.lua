-- Stores the state of a move, and makes the bookings that lead to it. write.go describes the input.
-- KEYS[1] is the state. If a booking has an entry, KEYS[2] is the list of unbooked entries.
--
-- Redis does not undo a script that fails halfway. So the rights are checked first, where Redis can
-- do that, and the state is written next: a repeat must never add an amount twice.
local script, failure, booked, skipped = cjson.decode(ARGV[1]), nil, 0, 0

for _, call in ipairs(redis.acl_check_cmd and script.needs or {}) do
  if not redis.acl_check_cmd(call[1], KEYS[1], unpack(call, 2)) then
    return redis.error_reply('NOPERM this user may not run ' .. call[1])
  end
end

local function failed(reply) return type(reply) == 'table' and reply.err ~= nil end

local function try(...)
  local reply = redis.pcall(...)
  if failed(reply) then failure = failure or reply end
  return reply
end

-- change keeps the expiry of a balance. HSET would erase that of a field, which exists from Redis 7.4.
local function change(c)
  local key = KEYS[c.key]
  if c.field == '' then
    if c.was == '*' or c.text ~= '' and (redis.pcall('GET', key) or '') == c.was then
      return try('SET', key, c.text, 'KEEPTTL')
    end
    return failed(redis.pcall('INCRBY', key, c.amount)) and try('INCRBYFLOAT', key, c.amount)
  end
  if c.text == '' or (redis.pcall('HGET', key, c.field) or '') ~= c.was then
    return failed(redis.pcall('HINCRBY', key, c.field, c.amount)) and try('HINCRBYFLOAT', key, c.field, c.amount)
  end
  local expiry = redis.pcall('HPEXPIRETIME', key, 'FIELDS', 1, c.field)
  local reply = try('HSET', key, c.field, c.text)
  if type(expiry) == 'table' and (expiry[1] or 0) > 0 then try('HPEXPIREAT', key, expiry[1], 'FIELDS', 1, c.field) end
  return reply
end

-- takesAll reports whether every change will succeed. A program may have replaced a balance since
-- the mover read it.
local function takesAll(changes)
  for _, c in ipairs(changes) do
    local text
    if c.field == '' then text = redis.pcall('GET', KEYS[c.key]) else text = redis.pcall('HGET', KEYS[c.key], c.field) end
    if failed(text) or text and text ~= c.was and (not tonumber(text) or text:find('[^%d.eE+-]')) then return false end
  end
  return true
end

-- changeAll undoes its earlier changes if Redis refuses one all the same, as for lack of a right.
local function changeAll(changes)
  for i, c in ipairs(changes) do
    if failed(change(c)) then
      for j = i - 1, 1, -1 do
        local done = changes[j]
        local opposite = done.amount:match('^%-(.*)') or '-' .. done.amount
        change({key = done.key, field = done.field, was = done.text, text = done.was, amount = opposite})
      end
      return false
    end
  end
  return true
end

local function isKnown(ids)
  for _, id in ipairs(ids) do
    local key = KEYS[id.key]
    if try('TYPE', key).ok == id.type and (id.type == 'string'
        or id.type == 'set' and try('SISMEMBER', key, id.field) == 1 or id.type == 'hash' and try('HGET', key, id.field)) then
      return true
    end
  end
  return false
end

-- remember overwrites nothing, and shortens no lifetime. If the id must stay, its set or hash loses
-- its expiry. A balance keeps its expiry, and so does a string that another program has written.
local function remember(id)
  local key = KEYS[id.key]
  local has = try('TYPE', key).ok
  if has ~= 'none' and has ~= id.type then return end
  if id.type == 'set' then try('SADD', key, id.field)
  elseif id.type == 'hash' then try('HSETNX', key, id.field, id.value)
  else try('SET', key, id.value, 'NX') end
  if id.lifetime == '0' or id.may_be_claim then
    local hasBalance = id.type == 'hash' and id.balance_field and try('HGET', key, id.balance_field)
    if id.type ~= 'string' and not hasBalance then try('PERSIST', key) end
    if id.lifetime == '0' or not hasBalance then return end
  end
  local left = has == 'none' and 0 or tonumber(try('PTTL', key)) or 0
  if left >= 0 and left < tonumber(id.lifetime) then try('PEXPIRE', key, id.lifetime) end
end

-- list overwrites nothing, because a restored cluster gives a number to a second entry.
local function list(field, listing)
  local present = try('HGET', KEYS[2], field)
  if type(present) == 'string' and present ~= listing then return list(field .. '+', listing) end
  try('HSET', KEYS[2], field, listing)
end

-- The state is written twice, for the same reason as the marker in markerScript.
for _ = 1, script.state and 2 or 0 do redis.call('HSET', KEYS[1], unpack(script.state)) end

for _, b in ipairs(script.bookings or {}) do
  local known = b.if_new and isKnown(b.ids or {})
  local action = known and b.if_known or b.if_new or 'book'
  if b.entry and not b.listing and not try('HGET', KEYS[2], b.entry) then action = 'none' end -- it was decided meanwhile
  if action == 'book' and b.entry and not (takesAll(b.changes or {}) and changeAll(b.changes or {})) then action = 'list' end
  if action == 'book' then
    for _, c in ipairs(not b.entry and b.changes or {}) do change(c) end
    for _, id in ipairs(b.ids or {}) do remember(id) end
    booked = booked + 1
  elseif action == 'skip' then
    skipped = skipped + 1
  end
  if action == 'list' and b.listing then
    list(b.entry, known and b.listing_if_known or b.listing)
  elseif action ~= 'list' and b.entry and not b.listing then
    try('HDEL', KEYS[2], b.entry)
  end
end
return failure or {booked, skipped}
