-- Takes a decimal amount. It fails if the key is missing.
local old = tonumber(redis.call('GET', KEYS[1]))
if old < tonumber(ARGV[1]) then return 'LOW' end
return {redis.call('INCRBYFLOAT', KEYS[1], 0 - ARGV[1]), old}
