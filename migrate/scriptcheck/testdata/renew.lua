-- Adds to a cached balance, and keeps it for ARGV[2] seconds more.
if redis.call('EXISTS', KEYS[1]) == 0 then return false end
local balance = redis.call('INCRBY', KEYS[1], ARGV[1])
redis.call('EXPIRE', KEYS[1], ARGV[2])
return balance
