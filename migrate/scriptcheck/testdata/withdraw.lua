-- Keeps a balance with two decimal places by GET and SET.
local left = (redis.call('GET', KEYS[1]) or 0) - ARGV[1]
if left < 0 then return nil end
redis.call('SET', KEYS[1], string.format('%.2f', left))
return string.format('paid %.2f, left %.2f', tonumber(ARGV[1]), left)
