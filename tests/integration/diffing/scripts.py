"""Generates Lua scripts from a grammar: scripts whose replies are compared between servers, and malicious scripts."""

from .collections import HASHES, LISTS, SETS, ZSETS
from .commands import STRINGS, random_command
from .may_differ import MAY_DIFFER
from .streams import STREAMS
from .versions import goes_beyond

NUMBERS = ["0", "1", "2", "3", "-1", "-2", "5", "7", "10", "31", "32", "127", "128", "255", "256", "-33", "-129", "65535",
           "65536", "2^31", "-2^31", "2^32", "2^53", "1e15", "0.5", "-1.5", "3.99", "1e100", "0.1", "1/3", "2^40"]
SMALL = ["0", "1", "2", "3", "4", "-1", "-2", "9", "-20"]
TEXTS = [b"", b"a", b"abc", b"hello world", b"a.b,c", b"12", b" 7 ", b"0x1f", b"aaa(b(c)d)e", b"x\0y", b"\xff\xfe", b"ERR x",
         b"-MY fault", b"line\r\nend", b"A1 b2_C3", b"k=v;k2=v2", b"%d", b"a/b\"c\\", b"\x7f\x01\t", b"x" * 40, b"y" * 300]
PATTERN_ITEMS = ["a", "b", "c", ".", "%a", "%d", "%s", "%w", "%p", "%S", "%u", "%z", "%.", "%(", "[a-c]", "[^a]", "[%d,]", "[]]",
                 "[a-]", "[^%s]", "=", ";", " "]
PATTERN_ODDITIES = ["(", ")", "()", "%", "[", "[^", "%b()", "%b(", "%f[%w]", "%f", "%1", "%2", "%0", "^", "$", "*", "-", "\0"]
JSON_PIECES = ['{', '}', '[', ']', ':', ',', '"a"', '"b"', '1', '-2.5', '1e3', '01', '+1', '0x1F', 'inf', '-nan', '-', 'true', 'false',
               'null', 'nul', ' ', '"\\u00e9"', '"\\ud83d\\ude00"', '"\\ud83d"', '"\\u12"', '"\\x"', '"a\\n\\/"', '"', '\0', '.5',
               '{"a":[1,2,{"b":null}]}', '[[],{}]', '123456789012345678']
FORMAT_PIECES = [*"bBhHlLTiIfdxsc<> !", "i1", "i3", "I2", "i8", "I16", "i33", "c0", "c2", "!4", "!3", "q"]
# These commands' replies depend on randomness, time or hash table order, or they fail an assertion in Redis when a script calls them.
UNCOMPARED = {name.encode() for name in MAY_DIFFER} | {b"XINFO", b"XCLAIM", b"XAUTOCLAIM", b"OBJECT"}
# Scripts may use these commands and this option since Redis 7.2 and 7.4. Redis 7.0 refuses them.
BLOCKING = {b"BLPOP", b"BRPOP", b"BRPOPLPUSH", b"BLMOVE", b"BZPOPMIN", b"BZPOPMAX", b"BLOCK"}

# This Lua code formats any value as text, with table keys sorted.
SHOW = """local function show(v, depth)
  if type(v) == 'function' or type(v) == 'userdata' then return type(v) end
  if type(v) ~= 'table' then return type(v) .. ':' .. tostring(v) end
  if (depth or 0) > 20 then return '...' end
  local parts = {}
  for k, x in pairs(v) do parts[#parts + 1] = show(k, 20) .. '=' .. show(x, (depth or 0) + 1) end
  table.sort(parts)
  return '{' .. table.concat(parts, ',') .. '}'
end
local function all(...) return show({n = select('#', ...), ...}) end
"""


def quoted(text):
    text = text if isinstance(text, bytes) else text.encode()
    return '"' + "".join(chr(byte) if 32 <= byte < 127 and byte not in b'"\\' else f"\\{byte:03}" for byte in text) + '"'


class Grammar:
    def __init__(self, random):
        self.random = random
        self.pick = random.choice

    def several(self, make, least, most, between=", "):
        return between.join(make() for _ in range(self.random.randint(least, most)))

    def text(self):
        return quoted(self.pick(TEXTS))

    def name(self):
        """Returns a table key of at most 31 bytes. Redis's Lua hashes longer keys differently, which changes the iteration order."""
        return quoted(self.pick(TEXTS)[:31])

    def number(self):
        return self.pick(NUMBERS)

    def small(self):
        return self.pick(SMALL)

    def value(self, depth=3):
        def inner():
            return self.value(depth - 1)
        plain = [self.text, self.text, self.number, self.number, lambda: self.pick(["true", "false", "nil"])]
        tables = [lambda: "{" + self.several(inner, 0, 5) + "}",
                  lambda: "{" + self.several(lambda: f"[{self.pick([self.name, self.small])()}] = {inner()}", 1, 3) + "}"]
        return self.pick(plain + tables * 2 if depth > 0 else plain)()

    def typed(self, depth=2):
        """Returns an expression that the Lua-to-RESP conversion treats specially."""
        def inner():
            return self.typed(depth - 1) if depth > 0 else self.value(1)
        return self.pick([
            lambda: f"{{{self.pick(['ok', 'err', 'double', 'big_number'])} = {self.value(0)}}}",
            lambda: f"{{{self.pick(['map', 'set'])} = {{{self.several(inner, 0, 2)}}}}}",
            lambda: f"{{map = {{[{self.text()}] = {inner()}}}}}",
            lambda: f"{{verbatim_string = {{format = {self.text()}, string = {self.value(0)}}}}}",
            lambda: f"redis.{self.pick(['error_reply', 'status_reply', 'sha1hex'])}({self.several(lambda: self.value(0), 0, 2)})",
            lambda: "{" + self.several(inner, 0, 3) + "}",
            self.value])()

    def pattern(self):
        def item():
            if self.random.random() < 0.15:
                return self.pick(PATTERN_ODDITIES)
            one = self.pick(PATTERN_ITEMS) + self.pick(["", "", "*", "+", "-", "?"])
            return f"({one})" if self.random.random() < 0.25 else one
        return quoted(self.several(item, 0, 4, ""))

    def arguments(self, *makers):
        """Returns an argument list that sometimes is too short or has a wrong type."""
        words = [make() if self.random.random() < 0.95 else self.value(0) for make in makers]
        return ", ".join(words[:self.random.randint(0, len(words))] if self.random.random() < 0.25 else words)

    def string_call(self):
        def replacement():
            return self.pick([quoted(self.pick(["", "x", "%0%0", "%1", "<%2>", "%%", "%"])), "{a = 1, b = false, c = {}}",
                              "string.upper", "function(...) return select('#', ...) end", "function() end"])

        def directive():
            return "%" + self.pick(["", "", "5", "-8", "08", "+", "#", " .3", ".0", "99.99", "100", "------"]) + self.pick([*"cdiouxXeEfgGqsss%z", ""])
        return self.pick([
            lambda: f"string.find({self.arguments(self.text, self.pattern, self.small, lambda: self.pick(['nil', 'true']))})",
            lambda: f"string.match({self.arguments(self.text, self.pattern, self.small)})",
            lambda: f"string.gsub({self.arguments(self.text, self.pattern, replacement, self.small)})",
            lambda: f"({self.text()}):gsub({self.pattern()}, {replacement()})",
            lambda: f"(function() local t = {{}} for a, b in string.gmatch({self.text()}, {self.pattern()}) do "
                    "t[#t + 1] = {a, b} end return t end)()",
            lambda: f"string.format({quoted(self.several(directive, 1, 2, '|'))}, "
                    f"{self.several(self.pick([self.number, self.number, self.text]), 1, 3)})",
            lambda: f"string.rep({self.text()}, {self.small()})"])()

    def table_call(self):
        def elements():
            return "{" + self.several(self.pick([self.text, self.number, lambda: self.value(0)]), 0, self.pick([5, 40])) + "}"
        call = self.pick([
            # The position is never large, because both servers would shift two billion elements.
            lambda: f"table.insert(t, {self.pick([self.small] * 9 + [self.text])()}{self.pick([', ' + self.value()] * 4 + [''])})",
            lambda: f"table.remove(t, {self.small()})",
            lambda: "table.remove(t)",
            lambda: f"table.concat(t, {self.text()}, {self.small()}, {self.small()})",
            lambda: "table.concat(t)",
            lambda: self.pick(["table.sort(t)", "table.sort(t, function(a, b) return #tostring(a) < #tostring(b) end)"]),
            lambda: f"unpack(t, {self.small()}, {self.small()})",
            lambda: f"table.{self.pick(['foreach', 'foreachi'])}(t, function(k, v) if k == 2 then return v end end)"])()
        return f"(function(t) local r = {{{call}}} return r, t end)({elements()})"

    def codec_call(self):
        def json():
            return quoted(self.several(lambda: self.pick(JSON_PIECES), 0, 6, ""))

        def packed():
            return quoted(bytes(self.pick([self.random.randrange(0xc0, 0xe0), self.random.randrange(256), 0, 1, 0x92])
                                for _ in range(self.random.randint(0, 10))))

        def form():
            return quoted(self.several(lambda: self.pick(FORMAT_PIECES), 0, 4, ""))
        setting = self.pick(["encode_sparse_array", "encode_max_depth", "decode_max_depth", "encode_number_precision",
                             "encode_invalid_numbers", "decode_invalid_numbers", "encode_keep_buffer"])
        option = self.pick(["", "true", "false", "'null'", "'on'", "1", "2", "0", "true, 1, 2"])
        return self.pick([
            lambda: f"cjson.encode({self.value()})",
            lambda: f"cjson.decode({json()})",
            lambda: f"cjson.decode(cjson.encode({self.value()}))",
            lambda: f"(function(j) return {{j.{setting}({option})}}, {{pcall(j.encode, {self.pick([self.value(), '1/0', '{[20] = 1}'])})}}, "
                    f"j.decode({json()}) end)(cjson.new())",
            lambda: f"cmsgpack.pack({self.several(self.value, 0, 2)})",
            lambda: f"cmsgpack.unpack(cmsgpack.pack({self.value()}, {self.value()}))",
            lambda: f"cmsgpack.{self.pick(['unpack', 'unpack_one', 'unpack_limit'])}({self.arguments(packed, self.small, self.small)})",
            lambda: f"struct.pack({form()}, {self.several(self.pick([self.number, lambda: self.value(0)]), 2, 4)})",
            lambda: f"struct.unpack({self.arguments(form, self.text)}, {self.pick(['nil', '0', '1'])})",
            lambda: f"struct.size({form()})"])()

    def number_call(self):
        name = self.pick(["tobit", "bnot", "band", "bor", "bxor", "lshift", "rshift", "arshift", "rol", "ror", "bswap", "tohex"])
        return self.pick([f"bit.{name}({self.arguments(self.number, self.pick([self.number, self.small]))})",
                          f"math.randomseed({self.number()}), math.random({self.several(self.small, 0, 3)})"])

    def sandbox_call(self):
        locked = self.pick(["_G", "redis", "string", "cjson", "math", "getmetatable('')", "getmetatable(_G)", "coroutine"])
        return self.pick([
            f"rawset({locked}, 'x', 1)", f"setmetatable({locked}, {{}})", f"table.insert({locked}, 1)", f"type(getmetatable({locked}))",
            f"(function() {locked}.x = 1 end)()", f"rawget({locked}, 'len'), #{locked}", "nosuch", "debug", "getfenv", "print",
            # Redis 7.0 has no `os` library.
            f"(function() local t = {{}} for k, v in pairs({locked}) do t[k] = type(v) end t.os = nil return t end)()",
            f"pcall(error, {self.value(1)})", f"pcall(error, {{err = {self.value(0)}}})", f"xpcall(error, {self.pick(['show', 'type'])})",
            f"error({self.value(0)}, {self.pick('012')})", f"error({{err = {self.text()}}})", f"loadstring({self.text()})",
            f"loadstring('return ...')({self.value()})", "loadstring(string.dump(show))", "load(string.gmatch('return 1 + 2', '.'))()",
            f"coroutine.wrap(function(...) coroutine.yield(...) end)({self.value()})",
            f"redis.{self.pick(['setresp', 'set_repl', 'pcall', 'call', 'acl_check_cmd'])}({self.several(lambda: self.value(0), 0, 1)})",
            f"redis.call('echo', {self.number()})"])

    def command(self):
        while True:
            words = random_command(self.pick([STRINGS, HASHES, SETS, LISTS, ZSETS, STREAMS]), self.random)
            is_by_time = any(word.upper() in (b"*", b"EX", b"PX", b"EXAT", b"PXAT") for word in words) or words[0].upper().endswith(b"ETEX")
            if any(word.upper() in BLOCKING for word in words) or goes_beyond("7.0", words):
                continue
            if words[0].upper() not in UNCOMPARED and not is_by_time and sum(map(len, words)) < 2000 and b"-0" not in words:
                return f"redis.{self.pick(['call', 'pcall', 'pcall'])}({', '.join(map(quoted, words))})"

    def compared(self):
        """Returns the body of a script or function whose reply must be the same on both servers."""
        protocol = self.pick(["", "", "redis.setresp(3) "])
        kind = self.random.random()
        if kind < 0.15:
            return f"{protocol}return {self.typed()}"
        if kind < 0.4:
            calls = self.several(self.command, 1, 4)
            return self.pick([f"{protocol}return {{{calls}}}", f"{SHOW}{protocol}return all({calls})"])
        call = self.pick([self.string_call, self.string_call, self.table_call, self.codec_call, self.codec_call, self.number_call,
                          self.sandbox_call])
        return f"{SHOW}return all({call()})"

    def hostile(self):
        """Returns a script that calls library functions with arbitrary arguments. It may run forever or allocate without limit."""
        def argument():
            return self.pick([self.value, self.value, self.pattern, function, lambda: self.pick(HOSTILE_VALUES)])()

        def function():
            return self.pick(FUNCTIONS)

        def call():
            return self.pick(["{0}({1})", "pcall({0}, {1})", "xpcall(function() return {0}({1}) end, {2})",
                              "coroutine.resume(coroutine.create(function() return {0}({1}) end))",
                              "('ab'):gsub('.', function() return {0}({1}) end)"]).format(function(), self.several(argument, 1, 4), argument())
        script = HOSTILE_LOCALS + f"return {self.several(call, 1, 3)}"
        if self.random.random() < 0.05:
            at = self.random.randrange(len(script))
            script = script[:at] + self.pick(["[=[", "(" * 300, "\0", "\x1bLua", "{" * 300, "--[[", "..."]) + script[at:]
        return script


FUNCTIONS = [f"{library}.{name}" for library, names in {
    "_G": "unpack pcall xpcall load loadstring next pairs rawget rawset setmetatable getmetatable collectgarbage select error tostring "
          "tonumber newproxy getfenv setfenv __redis__err__handler",
    "string": "find match gmatch gsub rep format byte char sub dump",
    "table": "insert remove concat sort foreach foreachi maxn",
    "coroutine": "wrap yield resume create",
    "cjson": "encode decode new encode_max_depth decode_max_depth encode_sparse_array",
    "cmsgpack": "pack unpack unpack_one unpack_limit",
    "struct": "pack unpack size",
    "bit": "tohex rol",
    "math": "random randomseed",
    "redis": "call pcall error_reply status_reply sha1hex setresp set_repl log debug acl_check_cmd",
}.items() for name in names.split()]
HOSTILE_LOCALS = """local ring = {} ring[1] = ring
local function deep(n) local t = {} for i = 1, n do t = {t} end return t end
local function again() return 1 + again() end
local sly = setmetatable({}, {__index = error, __newindex = error, __call = error, __tostring = error, __lt = error, __mode = 'kv'})
"""
HOSTILE_VALUES = ["ring", "sly", "_G", "redis", "getmetatable('')", "again", "deep(300)", "deep(9000)", "0/0", "1/0", "-2^63", "2^31 - 1",
                  "-2^31", "cjson.null", "('['):rep(9000)", "('\\145'):rep(9000)", "('a?'):rep(5000)", "('('):rep(40)", "('x'):rep(70000)",
                  "'\\221\\255\\255\\255\\255'", "'c2147483647'", "'i0'", "'%99999d'", "string.dump(deep)", "{[2^31] = 1}",
                  "{err = ring}", "{map = ring}", "'get'", "'eval'", "'stop'", "'setpause'", "coroutine.create(again)"]
