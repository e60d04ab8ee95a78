-- Charges a customer's wallet once for each order, and keeps a history.
local customer, price, order = unpack(ARGV)
local wallet = 'wallet:' .. customer
if tonumber(price) <= 0 then return redis.status_reply('INVALID') end
if redis.call('EXISTS', 'paid:' .. order) == 1 then return {'duplicate'} end
if redis.call('EXISTS', wallet) == 0 then return {err = 'ERR no wallet ' .. customer} end
local cents = redis.call('HGET', wallet, 'cents')
if tonumber(cents) < tonumber(price) then return redis.error_reply('FUNDS only ' .. cents .. ' left') end
redis.call('SET', 'paid:' .. order, 1, 'EX', 86400)
redis.call('LPUSH', 'history:' .. customer, order)
return {'ok', tostring(redis.call('HINCRBY', wallet, 'cents', -price))}
