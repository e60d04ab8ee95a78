-- Takes one ticket, and returns how many there were.
local tickets = redis.call('HGET', KEYS[1], KEYS[2])
if tickets then
  if tonumber(tickets) < 1 then return 0 end
  return redis.call('HINCRBY', KEYS[1], KEYS[2], -1) + 1
end
