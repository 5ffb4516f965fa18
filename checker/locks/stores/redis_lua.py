"""The globals of a script. Those of fakeredis lack some of Redis 7's, and have others besides."""

import re
from collections.abc import Callable
from typing import Any

from splitbrain.locks.stores.redis_protocol import digest_of

#: A script that begins with this statement sees the globals below.
PROLOGUE = b"setfenv(1, redis.globals); "
_SETUP = """
local on_missing, sha1hex, as_cjson, message_of = ...

-- From 2.42.1, fakeredis refuses missing globals itself. Traces of 0.6.0 read them as nil.
setmetatable(_G, nil)

-- Python's exceptions become Lua's errors.
local function guarded(operation)
    return function(...)
        local is_ok, result = pcall(operation, ...)
        if not is_ok then error(message_of(result), 0) end
        return result
    end
end

local function library(name, members)
    return setmetatable({}, {
        __index = function(_, key)
            if members[key] ~= nil then return members[key] end
            on_missing(name .. '.' .. key)
            error('not simulated')
        end,
        __newindex = function() error('Attempt to modify a readonly table') end,
    })
end

local function copy(source)
    local result = {}
    for key, value in pairs(source) do result[key] = value end
    return result
end

local api = copy(redis)
api.sha1hex = function(value) return sha1hex(tostring(value)) end
api.replicate_commands = function() return true end
api.pcall = function(...)
    local is_ok, result = pcall(redis.call, ...)
    if is_ok then return result end
    return {err = message_of(result)}
end

-- The state of Lua's generator would be shared by all runs.
local arithmetic = copy(math)
arithmetic.random = nil
arithmetic.randomseed = nil

local function with_message(is_ok, ...)
    if not is_ok and type((...)) == 'userdata' then return false, message_of((...)) end
    return is_ok, ...
end

local globals = {
    redis = library('redis', api),
    math = library('math', arithmetic),
    cjson = library('cjson', {
        null = cjson.null,
        decode = guarded(cjson.decode),
        encode = guarded(function(value) return as_cjson(cjson.encode(value)) end),
    }),
    pcall = function(...) return with_message(pcall(...)) end,
}
for _, name in ipairs({'bit', 'cmsgpack', 'os', 'server', 'struct'}) do
    globals[name] = library(name, {})
end
local absent = {
    debug = true, dofile = true, io = true, loadfile = true, module = true, package = true,
    print = true, python = true, require = true,
}
redis.globals = setmetatable({}, {
    __index = function(_, name)
        local value = globals[name] or _G[name]
        if value == nil or absent[name] then
            error("Script attempted to access nonexistent global variable '" .. name .. "'", 0)
        end
        return value
    end,
    __newindex = function() error('Attempt to modify a readonly table', 0) end,
})
globals._G = redis.globals
"""
_JSON_TOKEN = re.compile(rb'"(?:\\.|[^"\\])*"|\[\]|-?[0-9][0-9.e+-]*')


def define_globals(runtime: Any, on_missing: Callable[[bytes], None]) -> None:
    """Prepare Lua for `PROLOGUE`.

    Args:
        on_missing: Gets each facility that is used but not simulated.
    """
    runtime.execute(
        _SETUP,
        on_missing,
        digest_of,
        lambda text: _JSON_TOKEN.sub(_cjson_token, text),
        lambda error: str(error).encode(),
    )


def _cjson_token(match: re.Match[bytes]) -> bytes:
    """Unlike Python, cjson escapes slashes, has no empty array, and keeps only 14 digits."""
    token = match[0]
    if token.startswith(b'"'):
        return token.replace(b"/", b"\\/")
    return b"{}" if token == b"[]" else b"%.14g" % float(token)
