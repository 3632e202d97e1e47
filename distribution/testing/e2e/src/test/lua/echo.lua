-- The Lua client of ClientEventsIT. EchoClients describes what it does. It uses the JSON gateway, and sends revisions
-- as numbers through cjson, which writes 14 digits.
--
-- Usage: luajit echo.lua ENDPOINT...
local json = require "cjson.safe"

local function base64(text, option)
  local pipe = io.popen(("printf %%s '%s' | base64 %s"):format(text, option or "-w0"))
  local result = pipe:read "*a"
  pipe:close()
  return result
end

local key, echoKey = base64 "app/source", base64 "app/echo/lua"
local endpoint, token = 1, ""

local function post(path, body, seconds)
  return io.popen(("curl -sN -m %d -H 'Authorization:%s' %s/v3/%s -d '%s'"):format(
    seconds, token, arg[endpoint], path, json.encode(body)))
end

local function postOnce(path, body)
  local pipe = post(path, body, 15)
  local response = json.decode(pipe:read "*a")
  pipe:close()
  return response or {}
end

-- Logs in only if the member has refused the token.
local function recover(response)
  local message = type(response.error) == "table" and response.error.message or response.message or ""
  if message:find "auth" or token == "" then
    token = ""
    token = postOnce("auth/authenticate", {name = "app", password = "secret"}).token or ""
    if token ~= "" then return end
  end
  os.execute "sleep 0.2"
  endpoint = endpoint % #arg + 1
end

local function call(path, body)
  while true do
    local response = postOnce(path, body)
    if response.header then return response end
    recover(response)
  end
end

local function echo(source, reads)
  call("kv/txn", {
    compare = {{key = key, target = "MOD", result = "EQUAL", mod_revision = tonumber(source.mod_revision)}},
    success = {{request_put = {key = echoKey, value = base64(base64(source.value, "-d") .. " " .. reads)}}},
  })
end

-- Returns when the next revision has been compacted. Each request lasts a few seconds, like a long poll.
local function watch(revision, reads)
  while true do
    local pipe, compacted, last = post("watch", {create_request = {key = key, start_revision = revision}}, 3), false, {}
    for line in pipe:lines() do
      last = json.decode(line) or {}
      local result = last.result or {}
      compacted = compacted or result.compact_revision ~= nil
      if result.canceled and not compacted then last = {message = result.cancel_reason} end
      for _, event in ipairs(result.events or {}) do
        echo(event.kv, reads)
        revision = tonumber(event.kv.mod_revision) + 1
      end
    end
    pipe:close()
    if compacted then return end
    if not last.result then recover(last) end
  end
end

for reads = 1, math.huge do
  local read = call("kv/range", {key = key})
  echo(read.kvs[1], reads)
  watch(tonumber(read.header.revision) + 1, reads)
end
