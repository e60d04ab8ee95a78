-- Adds ARGV[2], which may be negative or 0, to the field ARGV[1].
local old = tonumber(redis.call('HGET', KEYS[1], ARGV[1]))
if old == nil then return {404} end
if old + ARGV[2] < 0 then return {402, old, old} end
return {200, old, redis.call('HINCRBY', KEYS[1], ARGV[1], ARGV[2])}
