-- Lowers a cached balance, without looking whether it is enough.
local cached = redis.call('GET', KEYS[1])
if cached then redis.call('SET', KEYS[1], cached - ARGV[1]) end
return {ok = 'OK'}
