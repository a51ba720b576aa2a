// A script's source, bytes for the libraries that decode, and a payload of FUNCTION RESTORE.
#include <cstring>

#include <skein/base/checksums.h>

#include "../command/fixture.h"
#include "../unit/scripting/engine/engine_bed.h"
#include "targets.h"

namespace skein::fuzz {

namespace {

struct SmallEngine : EngineBed {
  SmallEngine() : EngineBed(EngineOptions::Kind::kScripts, true) {
    memory_limit = 4UL * 1024 * 1024;
    most_looks = 200;
  }
};

// Whatever is decoded can be encoded, and reads the same then. But cmsgpack.pack writes nil for a table that
// is nested too deep, as redis's does, and where that table was a key the map cannot be read again.
constexpr std::string_view kDecodeAll = R"(
  local bytes = ARGV[1]
  local function check(decode, encode)
    local is_taken, value = pcall(decode, bytes)
    if not is_taken then return end
    local is_encoded, again = pcall(encode, value)
    if not is_encoded then return end
    local is_read, read = pcall(decode, again)
    if not is_read and decode == cmsgpack.unpack and read:find('index is nil') then return end
    if not is_read then error(read) end
    assert(type(read) == type(value), 'FINDING')
  end
  check(cjson.decode, cjson.encode)
  check(cmsgpack.unpack, cmsgpack.pack)
  local format, data = bytes:match('^([^\n]*)\n(.*)$')
  if format then pcall(struct.unpack, format, data) pcall(string.gsub, data, format, '%1') end
  return 1)";

}  // namespace

void fuzz_script(Input input) {
  SmallEngine bed;
  const ExactBytes source(text_of(input));
  expect(!bed.eval(source.view()).empty(), "a script is answered");
  expect(bed.engine->memory() <= bed.memory_limit, "within its limit");
  expect(bed.eval("return ('x'):len() + #redis.call('echo', 'x')") == ":2\r\n",
         "and the next finds all as it was");
}

void fuzz_script_codecs(Input input) {
  SmallEngine bed;
  const std::string reply = bed.eval(kDecodeAll, {text_of(input)});
  expect(reply == ":1\r\n" || reply.find("killed") != std::string::npos ||
             reply.find("not enough memory") != std::string::npos,
         "what is decoded can be encoded and decoded again");
}

void fuzz_libraries(Input input) {
  constexpr std::size_t kSumSize = 8;
  std::string payload(text_of(input));
  if (payload.size() > kSumSize) {
    const std::uint64_t sum = crc64(0, {payload.data(), payload.size() - kSumSize});
    std::memcpy(payload.data() + payload.size() - kSumSize, &sum, sizeof sum);
  }
  CommandBed bed;
  (void)bed.run("CONFIG", "SET", "lua-memory-limit", "4mb");
  if (bed.run("FUNCTION", "RESTORE", payload) != ok())
    return expect(bed.keyspace.libraries().all().empty(), "nothing stays of a payload that is refused");
  const std::string listed = bed.run("FUNCTION", "LIST", "WITHCODE");
  expect(bed.run("FUNCTION", "RESTORE", texts_of(bed.run("FUNCTION", "DUMP")).front(), "FLUSH") == ok(),
         "what is dumped is taken");
  expect(bed.run("FUNCTION", "LIST", "WITHCODE") == listed, "and is the same");
}

}  // namespace skein::fuzz
