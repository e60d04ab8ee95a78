-- Each request credits one of the workload's accounts, with a new UUIDv7 or an id like Stripe's as its key.
local ffi = require("ffi")
ffi.cdef("typedef struct { long seconds, microseconds; } timeval; int gettimeofday(timeval *, void *);")
local now = ffi.new("timeval")
local accounts, run, count, own_ids, form, start_at, warm_at, worker

local function milliseconds()
  ffi.C.gettimeofday(now, nil)
  return tonumber(now.seconds) * 1000 + math.floor(tonumber(now.microseconds) / 1000)
end

local function new_key(ms)
  if own_ids then
    return ("evt_%07x%06x%03x%08x"):format(math.random(2 ^ 28) - 1, ms % 2 ^ 24, run, count)
  end
  return ("%08x-%04x-7000-8%03x-%012x"):format(math.floor(ms / 65536), ms % 65536, run, count)
end

function setup(thread)
  worker = thread
end

function init(args)
  accounts, run, count = tonumber(args[1]), tonumber(args[2]), 0
  own_ids = args[5] == "true"
  -- done reads these three globals. measured counts the requests after the warm-up, each of which follows an answer.
  warmup, measured = tonumber(args[3]), 0
  connected = 0
  start_at = milliseconds() + tonumber(args[4])
  warm_at = milliseconds() + warmup
  local token = os.getenv("BALLAST_TOKEN")
  local body = '{"account": "b%07d", "amount": "0.01"}'
  form = "POST /v1/credits HTTP/1.1\r\nHost: " .. wrk.headers["Host"] .. "\r\nContent-Type: application/json\r\n" ..
    (token ~= "" and "Authorization: Bearer " .. token .. "\r\n" or "") ..
    "Idempotency-Key: %s\r\nContent-Length: " .. #body:format(0) .. "\r\n\r\n" .. body
end

-- wrk calls delay before each request. A connection's first request waits until the others have had time to connect.
function delay()
  local left = start_at - milliseconds()
  if left <= 0 then
    return 0
  end
  connected = connected + 1
  return left + 1
end

function request()
  local ms = milliseconds()
  count = count + 1
  if ms >= warm_at then
    measured = measured + 1
  end
  return form:format(new_key(ms), math.random(accounts) - 1)
end

function done(summary, latency)
  local e = summary.errors
  local calls = math.min(worker:get("measured"), summary.requests)
  local elapsed = summary.duration - 1000 * worker:get("warmup")
  print("CONNECTED " .. worker:get("connected"))
  print(("RESULT %d %d %d %d"):format(calls, e.connect + e.read + e.write + e.status + e.timeout, elapsed, latency.max))
  for permille = 1, 1000 do
    print(latency:percentile((permille - 0.5) / 10))
  end
end
